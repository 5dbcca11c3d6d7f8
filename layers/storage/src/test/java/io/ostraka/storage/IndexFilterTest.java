package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IndexFilterTest {
    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private IndexStore index = new IndexStore(7 | IndexStore.PADDED);

    private static byte[] keyOf(BsonValue value) {
        return KeyString.builder().add(value, false).build().bytes();
    }

    private byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static List<Long> records(KeyLookup lookup, byte[] key) {
        List<Long> found = new ArrayList<>();
        for (boolean on = lookup.first(key); on; on = lookup.next()) {
            found.add(lookup.record().number());
        }
        return found;
    }

    @Test
    void anAbsentKeyIsExcludedByTheFilters() {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources)) {
            List<Supplier<BsonValue>> kinds = List.of(
                    () -> new BsonObjectId(new ObjectId(randomBytes(12))),
                    () -> new BsonInt32(random.nextInt()),
                    () -> new BsonBinary(randomBytes(16)));
            for (int file = 0; file < 3; file++) {
                try (Batch batch = engine.batch()) {
                    for (int i = 1; i <= 2_000; i++) {
                        index.put(batch, keyOf(kinds.get(i % kinds.size()).get()), RecordId.of(i), new byte[0]);
                    }
                    engine.writeUnlogged(batch);
                }
                engine.flush();
            }
            try (StoreSnapshot snapshot = engine.read();
                    KeyLookup lookup = index.lookup(snapshot)) {
                for (int i = 0; i < 1_000; i++) {
                    assertThat(records(lookup, keyOf(kinds.get(i % kinds.size()).get())))
                            .isEmpty();
                }
            }
            assertThat(engine.statistics().get("bloomFilterSkips")).isBetween(2_800L, 3_000L);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 7 | IndexStore.PADDED})
    void lookupsAndScansMatchAModelAcrossTablesAndKeyLengths(int ident) {
        index = new IndexStore(ident);
        List<byte[]> keys = Stream.generate(
                        () -> keyOf(new BsonString("k".repeat(random.nextInt(16)) + random.nextInt(40))))
                .limit(600)
                .toList();
        NavigableMap<byte[], SortedSet<Long>> model = new TreeMap<>(Arrays::compareUnsigned);
        keys.forEach(key -> model.put(key, new TreeSet<>()));
        try (StorageResources resources = StorageResources.open(
                        StorageLimits.forCache(1 << 28, "target_file_size_base=4k;block_size=1k"));
                Engine engine = Engine.open(directory, resources)) {
            for (int round = 0; round < 14; round++) {
                engine.flush();
                try (Batch batch = engine.batch()) {
                    for (int i = 0; i < 300; i++) {
                        byte[] key = keys.get(random.nextInt(keys.size()));
                        long record = random.nextInt(1, 4);
                        if (model.get(key).remove(record)) {
                            index.delete(batch, key, RecordId.of(record));
                        } else {
                            model.get(key).add(record);
                            index.put(batch, key, RecordId.of(record), randomBytes(60));
                        }
                    }
                    engine.writeUnlogged(batch);
                }
                try (StoreSnapshot snapshot = engine.read()) {
                    for (byte[] key : keys) {
                        try (KeyLookup lookup = index.lookup(snapshot)) {
                            assertThat(records(lookup, key)).isEqualTo(List.copyOf(model.get(key)));
                        }
                        checkPrefixScan(
                                snapshot, model, Arrays.copyOf(key, Math.max(2, key.length - random.nextInt(5))));
                    }
                }
            }
        }
    }

    /** Reuses the pooled iterator that the lookup has left. */
    private void checkPrefixScan(StoreSnapshot snapshot, NavigableMap<byte[], SortedSet<Long>> model, byte[] prefix) {
        boolean backwards = random.nextBoolean();
        byte[] low = index.from(prefix);
        List<Long> found = new ArrayList<>();
        try (Rows rows = index.ranges(snapshot)) {
            for (boolean on = rows.seekRange(low, Keys.after(low), backwards);
                    on && Arrays.compareUnsigned(rows.key(), low) >= 0;
                    on = backwards ? rows.previous() : rows.next()) {
                found.add(IndexStore.recordId(rows.key()).number());
            }
        }
        assertThat(backwards ? found.reversed() : found)
                .isEqualTo(model.subMap(prefix, Keys.after(prefix)).values().stream()
                        .flatMap(Set::stream)
                        .toList());
    }
}
