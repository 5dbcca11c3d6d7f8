package io.ostraka.storage.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.StoreSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class UndoReaderTest {
    private static final int KEYS = 40;
    private static final int WRITES = 300;
    private static final int WRITES_PER_BUCKET = 10;

    @Test
    void readsPastValuesFromManyBucketsInAnyOrder(@TempDir Path root) {
        Random random = new Random(1);
        List<Map<Integer, byte[]>> states = new ArrayList<>(List.of(Map.of()));
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(root.resolve("db"), resources)) {
            for (int time = 1; time <= WRITES; time++) {
                int key = random.nextInt(KEYS);
                Map<Integer, byte[]> state = new HashMap<>(states.getLast());
                byte[] before = state.put(key, Keys.ofInt(time));
                states.add(state);
                try (Batch batch = engine.batch()) {
                    batch.put(Family.META, Keys.ofInt(key), Keys.ofInt(time));
                    var _ = UndoRecords.put(batch, bucket(time - 1), Family.META, Keys.ofInt(key), time, before, null);
                    var _ = engine.write(batch);
                }
            }
            for (int time = 0; time < WRITES; time += 7) {
                List<Long> buckets = LongStream.iterate(bucket(time), id -> id < WRITES, id -> id + WRITES_PER_BUCKET)
                        .boxed()
                        .toList();
                try (StoreSnapshot snapshot = engine.read()) {
                    UndoReader reader = new UndoReader(snapshot, buckets, time);
                    for (int read = 0; read < 3 * KEYS; read++) {
                        int key = read < KEYS ? read : random.nextInt(KEYS);
                        assertThat(reader.get(Family.META, Keys.ofInt(key)))
                                .as("key %d at time %d", key, time)
                                .isEqualTo(states.get(time).get(key));
                    }
                }
            }
        }
    }

    private static long bucket(long time) {
        return time - time % WRITES_PER_BUCKET;
    }
}
