package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFetcherTest {
    private static final RecordStore RECORDS = new RecordStore(7);

    @TempDir
    Path directory;

    /** A clock that advances makes the reads seem to come from the disk. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1_000_000_000})
    void returnsTheSnapshotInOrderAndCachesNoRecord(long nanosPerReading) {
        Random random = new Random(1);
        List<RecordId> ids = random.longs(1, 100_000)
                .distinct()
                .limit(RecordFetcher.MAX_RECORDS)
                .mapToObj(RecordId::of)
                .toList();
        byte[][] expected = new byte[ids.size()][];
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            try (Engine engine = Engine.open(directory, resources);
                    Batch batch = engine.batch()) {
                for (int i = 0; i < ids.size(); i++) {
                    if (i % 50 != 20) {
                        expected[i] = new byte[i % 50 == 30 ? 100_000 : 500];
                        random.nextBytes(expected[i]);
                        RECORDS.put(batch, ids.get(i), expected[i]);
                    }
                }
                engine.write(batch);
                engine.flush();
            }
            try (Engine engine = Engine.open(directory, resources);
                    StoreSnapshot snapshot = engine.read();
                    Batch later = engine.batch()) {
                RECORDS.delete(later, ids.get(100));
                engine.write(later);
                AtomicLong clock = new AtomicLong();
                List<byte[]> found = new ArrayList<>();
                new RecordFetcher(snapshot, RECORDS, () -> clock.addAndGet(nanosPerReading))
                        .fetch(ids, (position, document) -> found.add(document) && position < 199);
                assertThat(found).containsExactly(Arrays.copyOf(expected, 200));
                assertThat(ids).allMatch(id -> snapshot.cachedRecord(RECORDS.ident(), id.number()) == null);
            }
        }
    }
}
