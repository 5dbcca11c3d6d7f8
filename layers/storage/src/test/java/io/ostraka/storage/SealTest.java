package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.column.Block;
import io.ostraka.storage.column.RecordBlock;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.bson.BsonInt32;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SealTest {
    private final Random random = new Random(1);
    private final NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    private final List<byte[]> keys = new ArrayList<>();
    private StorageResources resources;
    private Engine engine;
    private IndexStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        resources = StorageResources.open(StorageLimits.DEFAULT);
        engine = Engine.open(directory, resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    private void commit(BiConsumer<Batch, StoreSnapshot> writes) {
        try (Batch batch = engine.batch();
                StoreSnapshot snapshot = engine.read()) {
            writes.accept(batch, snapshot);
            engine.write(batch);
        }
    }

    private void prepare(Family family) {
        store = new IndexStore(7, family);
        commit(new Seal(store, List.of())::apply);
        commit((batch, snapshot) -> write(batch, snapshot, 400));
    }

    private byte[] anyKey() {
        return keys.get(random.nextInt(keys.size()));
    }

    private void write(Batch batch, StoreSnapshot snapshot, int count) {
        for (int i = 0; i < count; i++) {
            int time = keys.size() - (random.nextInt(20) == 0 ? random.nextInt(500) : 0);
            RecordId id = SeriesKeys.id(new byte[] {(byte) (20 + random.nextInt(3))}, time, keys.size() + 1L);
            keys.add(store.key(
                    store.family() == Family.RECORDS
                            ? id.orderKey()
                            : KeyString.of(new BsonInt32(time)).bytes(),
                    id));
            byte[] key = random.nextInt(10) == 0 ? anyKey() : keys.getLast();
            model.put(key, new RawBuilder().put("v", random.nextInt(3)).build().toByteArray());
            batch.put(store.family(), key, model.get(key));
            if (random.nextInt(10) == 0) {
                key = anyKey();
                model.remove(key);
                batch.delete(snapshot, store.family(), key);
            }
        }
    }

    private SealPlanner.Step plan(byte[] from) {
        try (StoreSnapshot snapshot = engine.read()) {
            return SealPlanner.plan(snapshot, store, from, random.nextBoolean());
        }
    }

    private void sealAll() {
        for (Optional<byte[]> next = Optional.of(store.start()); next.isPresent(); ) {
            SealPlanner.Step step = plan(next.get());
            commit(step.seal()::apply);
            next = step.next();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"RECORDS", "INDEX"})
    void writesBetweenPlanningAndApplyingSurvive(Family family) {
        prepare(family);
        for (int round = 0; round < 12; round++) {
            Seal seal = plan(store.start()).seal();
            commit((batch, snapshot) -> write(batch, snapshot, random.nextInt(300)));
            commit((batch, snapshot) -> {
                write(batch, snapshot, 40);
                seal.apply(batch, snapshot);
                keys.reversed().stream()
                        .limit(400)
                        .forEach(key ->
                                assertThat(batch.get(snapshot, family, key)).isEqualTo(model.get(key)));
                write(batch, snapshot, 40);
            });
            compareWithModel();
        }
        commit((batch, snapshot) -> model.keySet().forEach(key -> batch.delete(snapshot, family, key)));
        sealAll();
        assertNothingStored();
    }

    @Test
    void aRowThatOutgrowsItsBlockLeavesNoOldVersionThere() {
        prepare(Family.RECORDS);
        sealAll();
        byte[] large = new RawBuilder()
                .put("v", "x".repeat(RecordBlock.MAX_DOCUMENT_BYTES))
                .build()
                .toByteArray();
        List<byte[]> grown =
                model.keySet().stream().filter(_ -> random.nextInt(20) == 0).toList();
        commit((batch, _) -> grown.forEach(key -> {
            model.put(key, large);
            batch.put(Family.RECORDS, key, large);
        }));

        try (StoreSnapshot snapshot = engine.read()) {
            commit(SealPlanner.plan(snapshot, store, store.start(), true).seal()::apply);
        }

        compareWithModel();
        try (StoreSnapshot snapshot = engine.read();
                StoredBlocks blocks = new StoredBlocks(snapshot, 7, false)) {
            for (Block block = blocks.ceiling(store.start()); block != null; block = blocks.step(false)) {
                assertThat(block.entries()).allMatch(entry -> Arrays.equals(entry.value(), model.get(entry.key())));
            }
            assertThat(SealPlanner.plan(snapshot, store, store.start(), true)
                            .seal()
                            .segments())
                    .isEmpty();
        }
    }

    private void assertNothingStored() {
        try (StoreSnapshot snapshot = engine.read();
                Rows loose = snapshot.physicalRows(store.family(), 7);
                Rows blocks = snapshot.physicalRows(Family.INDEX, 7)) {
            assertThat(loose.first() || blocks.first()).as("anything is left").isFalse();
        }
    }

    @Test
    void aDeletionDropsWholeBlocksWithoutMarkers() {
        prepare(Family.RECORDS);
        sealAll();
        commit((batch, snapshot) -> {
            NavigableSet<RecordId> all = ids(_ -> true);
            delete(batch, snapshot, all);
            Seal.dropping(snapshot, 7, all).apply(batch, snapshot);
        });
        assertNothingStored();
    }

    @Test
    void writesInTheBatchThatDropsABlockSurvive() {
        prepare(Family.RECORDS);
        int dropped = 0;
        for (int round = 0; round < 20; round++) {
            sealAll();
            byte[] spared = anyKey();
            Seal drop;
            NavigableSet<RecordId> deleted = ids(key -> !Arrays.equals(key, spared));
            try (StoreSnapshot snapshot = engine.read()) {
                drop = Seal.dropping(snapshot, 7, deleted);
            }
            dropped += drop.segments().size();
            commit((batch, snapshot) -> write(batch, snapshot, random.nextInt(2) * 30));
            commit((batch, snapshot) -> {
                write(batch, snapshot, 30);
                delete(batch, snapshot, deleted);
                drop.apply(batch, snapshot);
                write(batch, snapshot, 100);
            });
            compareWithModel();
        }
        assertThat(dropped).isGreaterThan(20);
    }

    private NavigableSet<RecordId> ids(Predicate<byte[]> selected) {
        return new TreeSet<>(model.keySet().stream()
                .filter(selected)
                .map(RecordStore::recordId)
                .toList());
    }

    private void delete(Batch batch, StoreSnapshot snapshot, NavigableSet<RecordId> ids) {
        for (RecordId id : ids) {
            byte[] key = new RecordStore(7).key(id);
            model.remove(key);
            batch.delete(snapshot, Family.RECORDS, key);
        }
    }

    private void compareWithModel() {
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = store.rows(snapshot);
                Rows ranges = store.ranges(snapshot)) {
            keys.stream()
                    .sorted(Arrays::compareUnsigned)
                    .forEach(
                            key -> assertThat(snapshot.get(store.family(), key)).isEqualTo(model.get(key)));
            assertThat(rows.first()).isTrue();
            assertThat(rows.skip(Long.MAX_VALUE)).isEqualTo(model.size() - 1);
            byte[] at = null;
            for (int i = 0; i < 300; i++) {
                byte[] target = anyKey();
                at = switch (random.nextInt(at == null ? 4 : 12)) {
                    case 0 -> expect(rows, rows.seek(target), model.ceilingKey(target));
                    case 1 -> expect(rows, rows.seekBack(target), model.floorKey(target));
                    case 2 -> expect(rows, rows.first(), model.firstKey());
                    case 3 -> expect(rows, rows.last(), model.lastKey());
                    case 4, 5, 6, 7 -> expect(rows, rows.next(), model.higherKey(at));
                    default -> expect(rows, rows.previous(), model.lowerKey(at));
                };
                expect(
                        ranges,
                        ranges.seekRange(target, Keys.after(target), random.nextBoolean()),
                        model.containsKey(target) ? target : null);
            }
        }
    }

    private byte[] expect(Rows rows, boolean found, byte[] key) {
        assertThat(found ? rows.key() : null).isEqualTo(key);
        if (found) {
            assertThat(rows.value()).isEqualTo(model.get(key));
        }
        return key;
    }

    @Test
    void anOpenCursorDoesNotRetainItsBlock() {
        prepare(Family.RECORDS);
        sealAll();
        try (StoreSnapshot snapshot = engine.read();
                SeriesCursor cursor = new SeriesCursor(snapshot, 7)) {
            assertThat(cursor.seek(new byte[0], false)).isTrue();
            WeakReference<Object> block = new WeakReference<>(Objects.requireNonNull(cursor.block()));
            System.gc();
            assertThat(block.get()).isNull();
            for (byte[] value : model.values()) {
                assertThat(cursor.document().toByteArray()).isEqualTo(value);
                var _ = cursor.advance(1);
            }
        }
    }

    @Test
    void aDamagedBlockFailsTheRead() {
        prepare(Family.RECORDS);
        sealAll();
        commit((batch, snapshot) -> {
            try (Rows blocks = snapshot.physicalRows(Family.INDEX, 7)) {
                assertThat(blocks.first()).isTrue();
                byte[] value = blocks.value();
                value[value.length / 2]++;
                batch.put(Family.INDEX, blocks.key(), value);
            }
        });
        try (StoreSnapshot snapshot = engine.read()) {
            assertThatThrownBy(() -> snapshot.get(Family.RECORDS, model.firstKey()))
                    .isInstanceOfSatisfying(
                            StorageFailure.class,
                            failure -> assertThat(failure.isDamage()).isTrue());
        }
    }
}
