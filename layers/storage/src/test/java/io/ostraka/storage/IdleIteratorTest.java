package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleIteratorTest {
    @Test
    void aReleasedIteratorResumesInItsSnapshot(@TempDir Path directory) {
        RecordStore records = new RecordStore(1);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources);
                Batch insert = engine.batch();
                Batch drop = engine.batch()) {
            for (byte i = 1; i <= 3; i++) {
                records.put(insert, RecordId.of(i), new byte[] {i});
            }
            engine.write(insert);
            try (StoreSnapshot snapshot = engine.read();
                    Rows rows = records.rows(snapshot)) {
                records.deleteAll(drop);
                engine.write(drop);
                List<Integer> seen = new ArrayList<>();
                for (boolean on = rows.first(); on; on = rows.next()) {
                    assertThat(engine.releaseIdleIterators()).isZero();
                    assertThat(engine.releaseIdleIterators()).isOne();
                    engine.compact(Family.RECORDS, records.start(), records.end(), true, () -> {});
                    seen.add((int) rows.value()[0]);
                }
                assertThat(seen).containsExactly(1, 2, 3);
            }
        }
    }
}
