package io.ostraka.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.time.Clock;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.StoreSnapshot;
import io.ostraka.storage.StoredKey;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UndoWriterTest {
    @Test
    void endsTheHistoryInsteadOfWritingMoreThanTheDiskCanFlush(@TempDir Path root) {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(root.resolve("db"), resources)) {
            assertThat(keepsDeletion(engine, 1, 100, 0)).isTrue();
            assertThat(keepsDeletion(engine, 2, 8 << 20, 1 << 20)).isFalse();
            assertThat(engine.files().flushBytes()).isLessThan(8 << 20);
            assertThat(keepsDeletion(engine, 3, 8 << 20, 9 << 20)).isTrue();
        }
    }

    private static boolean keepsDeletion(Engine engine, long time, int bytes, long room) {
        try (StoreSnapshot snapshot = engine.read();
                Batch batch = engine.batch()) {
            UndoWriter undo = new UndoWriter(batch, new History(snapshot, Clock.SYSTEM), () -> room, time);
            undo.add(Family.RECORDS, new StoredKey(new byte[12]), time + 1, () -> new byte[bytes], null);
            undo.finish();
            var _ = engine.write(batch);
        }
        try (StoreSnapshot snapshot = engine.read()) {
            return History.since(snapshot, time).isPresent();
        }
    }
}
