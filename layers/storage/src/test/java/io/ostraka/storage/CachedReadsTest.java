package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares reads through the record cache and the remembered empty ranges with a sorted map, in old and new snapshots. */
class CachedReadsTest {
    private static final RecordStore RECORDS = new RecordStore(7);
    private static final IndexStore INDEX = new IndexStore(8);
    private static final int IDS = 9_000;

    private record Past(StoreSnapshot snapshot, NavigableMap<Integer, byte[]> expected) {}

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("scaled")
    void everySnapshotReadsItsOwnState(int seed) {
        Random random = new Random(seed);
        NavigableMap<Integer, byte[]> model = new TreeMap<>();
        List<Past> snapshots = new ArrayList<>();
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache((seed * 10L) << 20));
                Engine engine = Engine.open(directory, resources)) {
            for (int round = 0; round < (Boolean.getBoolean("ostraka.long") ? 80 : 30); round++) {
                write(engine, model, random);
                snapshots.add(new Past(engine.read(), new TreeMap<>(model)));
                if (snapshots.size() > 5) {
                    snapshots.remove(random.nextInt(5)).snapshot().close();
                }
                check(snapshots.get(random.nextInt(snapshots.size())), random);
                check(snapshots.getLast(), random);
            }
        }
    }

    private static void write(Engine engine, NavigableMap<Integer, byte[]> model, Random random) {
        int count = random.nextBoolean() ? 2 : 1_500;
        int from = List.of(1, IDS - count, random.nextInt(1, IDS - count)).get(random.nextInt(3));
        boolean deletes = random.nextBoolean();
        try (Batch batch = engine.batch()) {
            for (int id = from; id < from + count; id += deletes ? 1 : random.nextInt(1, 3)) {
                if (deletes) {
                    model.remove(id);
                    RECORDS.delete(batch, RecordId.of(id));
                    INDEX.delete(batch, Keys.ofInt(id), RecordId.of(id));
                } else {
                    byte[] value = new byte[random.nextInt(random.nextInt(100) == 0 ? 70_000 : 900)];
                    random.nextBytes(value);
                    model.put(id, value);
                    RECORDS.put(batch, RecordId.of(id), value);
                    INDEX.put(batch, Keys.ofInt(id), RecordId.of(id), new byte[0]);
                }
            }
            if (random.nextInt(30) == 0) {
                model.clear();
                RECORDS.deleteAll(batch);
                INDEX.deleteAll(batch);
            }
            var _ = engine.writeUnlogged(batch);
        }
    }

    private static void check(Past past, Random random) {
        random.ints(30, 1, IDS)
                .forEach(id -> assertThat(RECORDS.get(past.snapshot(), RecordId.of(id)))
                        .isEqualTo(past.expected().get(id)));
        try (RecordScan scan = new RecordScan(past.snapshot(), RECORDS, RecordId.START)) {
            assertThat(past.expected().entrySet().stream()
                            .filter(entry -> !Arrays.equals(scan.next(), entry.getValue())
                                    || scan.id().number() != entry.getKey()))
                    .isEmpty();
            assertThat(scan.next()).isNull();
        }
        try (Rows rows = INDEX.ranges(past.snapshot())) {
            for (int i = 0; i < 12; i++) {
                int low = random.nextBoolean() ? 0 : random.nextInt(IDS);
                int high = random.nextBoolean() ? IDS : random.nextInt(low, IDS) + 1;
                boolean backwards = random.nextBoolean();
                NavigableMap<Integer, byte[]> range = past.expected().subMap(low, true, high, false);
                List<Integer> found = new ArrayList<>();
                for (boolean on = rows.seekRange(INDEX.from(Keys.ofInt(low)), INDEX.from(Keys.ofInt(high)), backwards);
                        on && found.size() < 3 && Keys.getInt(rows.key(), 4) >= low;
                        on = backwards ? rows.previous() : rows.next()) {
                    found.add(Keys.getInt(rows.key(), 4));
                }
                assertThat(found)
                        .isEqualTo((backwards ? range.descendingKeySet() : range.keySet())
                                .stream().limit(3).toList());
            }
        }
    }

    @Test
    void concurrentReadersNeverCacheAnOutdatedRecord() {
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache(8 << 20));
                Engine engine = Engine.open(directory, resources)) {
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
                for (int i = 0; i < 4_000; i++) {
                    try (Batch batch = engine.batch()) {
                        RECORDS.put(batch, RecordId.of(1 + i % 40), Arrays.copyOf(Keys.ofInt(i), 9_000));
                        var _ = engine.writeUnlogged(batch);
                    }
                }
            });
            do {
                try (StoreSnapshot snapshot = engine.read()) {
                    for (int id = 1; id <= 40; id++) {
                        assertThat(RECORDS.get(snapshot, RecordId.of(id)))
                                .isEqualTo(snapshot.stored(Family.RECORDS, RECORDS.key(RecordId.of(id))));
                    }
                }
            } while (!writer.isDone());
            writer.join();
        }
    }

    @Test
    void aMissUnderAnotherOrderKeyDoesNotHideARecord() {
        RecordId live = RecordId.of(new byte[] {2}, 1);
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache(8 << 20))) {
            store(resources, live);
            try (Engine engine = Engine.open(directory, resources);
                    StoreSnapshot snapshot = engine.read()) {
                assertThat(RECORDS.get(snapshot, RecordId.of(new byte[] {1}, 1)))
                        .isNull();
                assertThat(RECORDS.get(snapshot, live)).containsExactly(1);
            }
        }
    }

    @Test
    void checkedModeDetectsRecordsThatAreCachedAsAbsent() {
        List<RecordId> ids =
                LongStream.rangeClosed(1, 64).mapToObj(RecordId::of).toList();
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache(8 << 20))) {
            store(resources, ids.toArray(RecordId[]::new));
            try (Engine engine = Engine.open(directory, resources);
                    StoreSnapshot snapshot = engine.read()) {
                ids.forEach(id -> snapshot.cache().fill(RECORDS.ident(), id.number(), snapshot.sequence(), null));
                assertThatThrownBy(() -> ids.forEach(id -> RECORDS.get(snapshot, id)))
                        .hasMessageStartingWith("Checked mode: the record cache has nothing");
            }
        }
    }

    /** Closes the store again, so that the records are not cached. */
    private void store(StorageResources resources, RecordId... ids) {
        try (Engine engine = Engine.open(directory, resources);
                Batch batch = engine.batch()) {
            Arrays.stream(ids).forEach(id -> RECORDS.put(batch, id, new byte[] {1}));
            var _ = engine.write(batch);
        }
    }
}
