package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableIngestionTest {
    private static final RecordStore STORE = new RecordStore(7);
    private static final RawDocument DOCUMENT = new RawBuilder().put("_id", 1).build();

    @TempDir
    Path root;

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private Engine engine;

    @BeforeEach
    void open() {
        engine = Engine.open(root.resolve("db"), resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    /** The numbers 1, 101 and 201 are neighbors in key order. */
    private static RecordId id(long number) {
        return RecordId.of(new byte[] {(byte) (number % 100)}, number);
    }

    private RecordTable table(long first, long last) {
        SortedMap<RecordId, RawDocument> records = new TreeMap<>();
        LongStream.rangeClosed(first, last).forEach(number -> records.put(id(number), DOCUMENT));
        return engine.files()
                .buildTable(STORE.ident(), new RecordNumbers(first, last), records)
                .orElseThrow();
    }

    private void write(Consumer<Batch> writes) {
        try (Batch batch = engine.batch()) {
            writes.accept(batch);
            engine.writeUnlogged(batch);
        }
    }

    private static List<Long> numbers(Engine store) {
        List<Long> numbers = new ArrayList<>();
        try (StoreSnapshot snapshot = store.read();
                Rows rows = STORE.rows(snapshot)) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                numbers.add(RecordId.numberAtEnd(rows.key()));
            }
        }
        return numbers;
    }

    private List<Long> numbersIn(String directory) {
        try (Engine copy = Engine.open(root.resolve(directory), resources)) {
            return numbers(copy);
        }
    }

    private void copyAsCrashed(String directory) throws IOException {
        Files.createDirectory(root.resolve(directory));
        for (Path file : Directories.list(engine.folder(), ".*")) {
            Files.copy(file, root.resolve(directory).resolve(file.getFileName()));
        }
    }

    @Test
    void aCrashBeforeTheFlushRemovesExactlyTheIngestedRecords() throws IOException {
        write(batch -> batch.ingest(table(2, 2)));
        engine.close();
        open();
        RecordTable table = table(101, 103);
        write(batch -> batch.ingest(table));
        assertThat(engine.files().ingestedTables()).isOne();
        table(200, 201);
        copyAsCrashed("crashed");

        try (Engine restarted = Engine.open(root.resolve("crashed"), resources);
                Batch replay = restarted.batch()) {
            assertThat(numbers(restarted)).containsExactly(2L);
            assertThat(Directories.list(restarted.folder(), "ingest.*")).isEmpty();
            replay.ingest(table);
            restarted.writeUnlogged(replay);
        }
        assertThat(numbersIn("crashed")).containsExactly(101L, 2L, 102L, 103L);
    }

    @Test
    void aFileStaysHiddenIfItsBatchFails() {
        try (Batch batch = engine.batch()) {
            batch.ingest(table(1, 2));
            assertThatThrownBy(() -> engine.writeUnlogged(batch, () -> {
                        throw new IllegalStateException("the journal failed");
                    }))
                    .hasMessageContaining("the journal failed");
        }
        assertThat(numbers(engine)).isEmpty();
    }

    @Test
    void aCrashKeepsTheInterleavedRecordsOfAnotherStream() throws IOException {
        write(batch -> batch.ingest(table(2, 2)));
        engine.close();
        open();
        RecordTable odd = engine.files()
                .buildTable(7, new RecordNumbers(1, 3, 2), new TreeMap<>(Map.of(id(1), DOCUMENT, id(3), DOCUMENT)))
                .orElseThrow();
        write(batch -> batch.ingest(odd));
        assertThat(engine.files().ingestedTables()).isOne();
        copyAsCrashed("crashed");
        assertThat(numbersIn("crashed")).containsExactly(2L);
    }

    @Test
    void aCrashAfterTheFlushKeepsTheRecords() throws IOException {
        write(batch -> batch.ingest(table(1, 2)));
        engine.files().freeze();
        assertThat(engine.files().buildTable(7, new RecordNumbers(3, 3), new TreeMap<>(Map.of(id(3), DOCUMENT))))
                .isEmpty();
        copyAsCrashed("crashed");
        assertThat(numbersIn("crashed")).containsExactly(1L, 2L);
    }

    @Test
    void noSnapshotOrCheckpointHasTheFileWithoutItsBatch() throws IOException {
        try (Batch batch = engine.batch()) {
            batch.ingest(table(1, 3));
            engine.writeUnlogged(batch, () -> {
                assertThat(engine.files().tables()).hasSize(1);
                assertThat(numbers(engine)).isEmpty();
                engine.sealedCheckpoint(root.resolve("sync"));
                engine.checkpoint(root.resolve("backup"));
            });
        }
        assertThat(numbers(engine)).hasSize(3);
        CheckpointTrimmer.trim(root.resolve("backup"), false);
        assertThat(numbersIn("backup")).isEmpty();
        engine.replaceBy(root.resolve("sync"));
        assertThat(numbers(engine)).isEmpty();
    }

    @Test
    @Tag("long")
    void concurrentCheckpointsHoldWholeBatches() throws Exception {
        byte[] count = {'n'};
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> IntStream.rangeClosed(1, 60)
                .forEach(number -> write(batch -> {
                    batch.ingest(table(number, number));
                    batch.put(Family.META, count, Keys.ofInt(number));
                })));
        int taken = 0;
        while (!writer.isDone()) {
            engine.sealedCheckpoint(root.resolve("checkpoint" + taken++));
        }
        writer.get();
        for (int i = 0; i < taken; i++) {
            byte[] stored = CheckpointReader.metadata(root.resolve("checkpoint" + i), count)
                    .orElse(Keys.ofInt(0));
            assertThat(numbersIn("checkpoint" + i)).hasSize(Keys.getInt(stored, 0));
        }
    }

    @Test
    void cachesAndWatchesFollowAnIngestion() {
        try (StoreSnapshot before = engine.read();
                RecordWatch watch = engine.watchRecords(7)) {
            assertThat(STORE.get(before, id(2))).isNull();
            before.emptyRanges(Family.RECORDS).learn(STORE.start(), STORE.end(), before.sequence());
            write(batch -> batch.ingest(table(1, 3)));

            try (StoreSnapshot after = engine.read()) {
                for (int repeat = 0; repeat < 2; repeat++) {
                    assertThat(STORE.get(before, id(2))).isNull();
                    assertThat(STORE.get(after, id(2))).isEqualTo(DOCUMENT.toByteArray());
                }
                assertThat(after.emptyRanges(Family.RECORDS).skipFrom(STORE.start(), after.sequence()))
                        .isEqualTo(STORE.start());
            }
            assertThat(watch.hasChanged(3)).isTrue();
        }
    }

    @Test
    void otherWritesOfTheBatchKeepTheirOrder() {
        try (StoreSnapshot snapshot = engine.read()) {
            write(batch -> {
                batch.deleteRange(Family.RECORDS, STORE.start(), STORE.key(id(5)));
                batch.ingest(table(1, 2));
                batch.ingest(table(11, 12));
                batch.ingest(table(21, 21));
                batch.ingest(table(31, 31));
                STORE.delete(batch, id(11));
                assertThat(batch.get(snapshot, Family.RECORDS, STORE.key(id(21))))
                        .isEqualTo(DOCUMENT.toByteArray());
                batch.deleteRecordRun(LongStream.range(40, 60)
                        .mapToObj(number -> STORE.key(id(number)))
                        .toList());
                batch.ingest(table(150, 150));
            });
        }
        assertThat(numbers(engine)).containsExactly(1L, 2L, 12L, 21L, 31L, 150L);
        assertThat(engine.files().ingestedTables()).isOne();
    }

    @Test
    void aTableThatOverlapsTheMemtableIsWrittenWithoutAFlush() throws IOException {
        write(batch -> STORE.put(batch, id(2), DOCUMENT.toByteArray()));
        write(batch -> batch.ingest(table(101, 103)));

        assertThat(numbers(engine)).containsExactly(101L, 2L, 102L, 103L);
        assertThat(Directories.list(engine.folder(), ".*\\.(sst|tmp)")).isEmpty();
    }

    @Test
    void damageIsNeverIngested() throws IOException {
        RecordTable intact = table(1, 2);
        Files.write(Directories.list(engine.folder(), "ingest.*").getFirst(), new byte[intact.size()]);
        write(batch -> batch.ingest(intact));

        RecordTable damaged = table(3, 4);
        damaged.bytes().put(20, (byte) ~damaged.bytes().get(20));
        assertThatThrownBy(() -> write(batch -> batch.ingest(damaged))).hasMessageContaining("checksum");
        assertThat(numbers(engine)).containsExactly(1L, 2L);
    }

    @Test
    void manySmallTablesAreMerged() {
        LongStream.rangeClosed(1, 9).forEach(number -> write(batch -> batch.ingest(table(number, number))));
        assertThat(new SmallTableMerger(engine, 9).step()).isFalse();

        SmallTableMerger merger = new SmallTableMerger(engine, 8);
        assertThat(merger.step()).isTrue();
        assertThat(merger.step()).isFalse();
        assertThat(engine.files().tables()).hasSize(1);
        assertThat(numbers(engine)).hasSize(9);
    }
}
