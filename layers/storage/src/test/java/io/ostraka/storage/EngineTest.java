package io.ostraka.storage;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineTest {
    @TempDir
    Path folder;

    private StorageResources resources;
    private Engine engine;

    @BeforeEach
    void open() {
        resources = StorageResources.open(StorageLimits.DEFAULT);
        engine = Engine.open(folder.resolve("db"), resources);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    private void put(RecordStore store, long recordId, String text) {
        try (Batch batch = engine.batch()) {
            store.put(batch, RecordId.of(recordId), text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
            engine.write(batch);
        }
    }

    private static List<Long> ids(RecordStore store, StoreSnapshot snapshot) {
        List<Long> ids = new ArrayList<>();
        try (Rows rows = store.rows(snapshot)) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                ids.add(RecordStore.recordId(rows.key()).number());
            }
        }
        return ids;
    }

    @Test
    void whatWasWrittenIsThereAfterACloseWithoutFlush() {
        put(new RecordStore(7), 1, "one");
        put(new RecordStore(7), 2, "two");
        engine.close();
        engine = Engine.open(folder.resolve("db"), resources);
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(ids(new RecordStore(7), snapshot)).containsExactly(1L, 2L);
            assertThat(new RecordStore(7).get(snapshot, RecordId.of(2)))
                    .asString()
                    .isEqualTo("two");
        }
    }

    @Test
    void batchOfLargeValuesKeepsItsOrderAndBytes() {
        byte[] source = new byte[3 << 20];
        new SplittableRandom(1).nextBytes(source);
        byte[] longKey = Arrays.copyOf(source, 5_000);
        int[] sizes = {0, 100, 8 << 10, 255 << 10, 1 << 20, (1 << 20) + 1, 2 << 20};
        try (Batch batch = engine.batch()) {
            batch.put(Family.OPLOG, new byte[] {1}, source);
            batch.deleteRange(Family.OPLOG, new byte[] {0}, new byte[] {50});
            batch.put(Family.OPLOG, new byte[] {60}, source);
            batch.delete(Family.OPLOG, new byte[] {60});
            for (int i = 0; i < sizes.length; i++) {
                batch.put(Family.OPLOG, new byte[] {(byte) (10 + i)}, source, i, sizes[i]);
            }
            batch.put(Family.INDEX, longKey, new byte[] {7});
            engine.write(batch);
        }
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(snapshot.get(Family.INDEX, longKey)).containsExactly(7);
            assertThat(snapshot.get(Family.OPLOG, new byte[] {1})).isNull();
            assertThat(snapshot.get(Family.OPLOG, new byte[] {60})).isNull();
            for (int i = 0; i < sizes.length; i++) {
                assertThat(snapshot.get(Family.OPLOG, new byte[] {(byte) (10 + i)}))
                        .isEqualTo(Arrays.copyOfRange(source, i, i + sizes[i]));
            }
        }
    }

    @Test
    void aViewDoesNotSeeWhatCameLater() {
        put(new RecordStore(7), 1, "one");
        try (StoreSnapshot snapshot = engine.read()) {
            put(new RecordStore(7), 2, "two");
            assertThat(ids(new RecordStore(7), snapshot)).containsExactly(1L);
        }
        assertThat(engine.openViews()).isZero();
    }

    @Test
    void storesOfDifferentIdentsAreApartAndWalkBothWays() {
        put(new RecordStore(7), 5, "five");
        put(new RecordStore(8), 1, "other");
        put(new RecordStore(6), 9, "before");
        put(new RecordStore(7), 300, "three hundred");
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = new RecordStore(7).rows(snapshot)) {
            assertThat(ids(new RecordStore(7), snapshot)).containsExactly(5L, 300L);
            assertThat(rows.last()).isTrue();
            assertThat(RecordStore.recordId(rows.key()).number()).isEqualTo(300);
            assertThat(rows.previous()).isTrue();
            assertThat(rows.previous()).as("the record of ident 6 is not ours").isFalse();
            assertThat(new RecordStore(7).last(snapshot)).contains(RecordId.of(300));
            assertThat(new RecordStore(9).last(snapshot)).isEmpty();
        }
    }

    @Test
    void aRangeDeleteTakesOneIdentOnly() {
        put(new RecordStore(7), 5, "five");
        put(new RecordStore(8), 1, "other");
        try (Batch batch = engine.batch()) {
            new RecordStore(7).deleteAll(batch);
            engine.write(batch);
        }
        try (StoreSnapshot snapshot = engine.read()) {
            assertThat(ids(new RecordStore(7), snapshot)).isEmpty();
            assertThat(ids(new RecordStore(8), snapshot)).containsExactly(1L);
        }
    }

    @Test
    void aLookUsedAgainSeesItsOwnMoment() {
        IndexStore store = new IndexStore(3);
        byte[] key = {5};
        byte[] wide = new byte[(int) (StorageLimits.DEFAULT.memtableBytes() / 8)];
        for (int i = 0; i < 20; i++) {
            try (StoreSnapshot before = engine.read();
                    KeyLookup used = store.lookup(before)) {
                assertThat(count(used, key)).isEqualTo(i);
                try (Batch batch = engine.batch()) {
                    store.put(batch, key, RecordId.of(i + 1), new byte[0]);
                    store.put(batch, new byte[] {6}, RecordId.of(i + 1), new byte[0]);
                    // What has been written by now is often more than idle ones are kept for.
                    new IndexStore(4).put(batch, new byte[] {(byte) i}, RecordId.of(1), wide);
                    long sequence = engine.write(batch);
                    try (StoreSnapshot after = engine.read();
                            KeyLookup fresh = store.lookup(after);
                            KeyLookup next = store.lookup(after)) {
                        assertThat(after.sequence()).isEqualTo(sequence).isNotEqualTo(before.sequence());
                        assertThat(count(fresh, key)).isEqualTo(i + 1);
                        assertThat(count(next, new byte[] {7})).isZero();
                        assertThat(count(next, key)).isEqualTo(i + 1);
                        assertThat(count(next, new byte[] {4})).isZero();
                        assertThat(count(next, new byte[] {6})).isEqualTo(i + 1);
                    }
                }
                assertThat(count(used, key)).isEqualTo(i);
            }
        }
    }

    private static int count(KeyLookup equal, byte[] key) {
        int count = 0;
        for (boolean on = equal.first(key); on; on = equal.next()) {
            count++;
        }
        return count;
    }

    @Test
    void indexEntriesSortByKeyThenRecord() {
        IndexStore store = new IndexStore(3);
        try (Batch batch = engine.batch()) {
            store.put(batch, new byte[] {20}, RecordId.of(1), new byte[] {9});
            store.put(batch, new byte[] {10}, RecordId.of(2), new byte[0]);
            store.put(batch, new byte[] {10}, RecordId.of(1), new byte[0]);
            engine.write(batch);
        }
        List<String> seen = new ArrayList<>();
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = store.rows(snapshot)) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                seen.add(IndexStore.keyString(rows.key())[0] + "/" + IndexStore.recordId(rows.key()));
            }
        }
        assertThat(seen).containsExactly("10/1", "10/2", "20/1");
    }

    @Test
    void closingTheEngineEndsOpenReadersInsteadOfTheProcess() {
        put(new RecordStore(7), 1, "one");
        StoreSnapshot snapshot = engine.read();
        Rows rows = new RecordStore(7).rows(snapshot);
        assertThat(rows.first()).isTrue();
        engine.close();
        assertThatThrownBy(rows::next)
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(INTERRUPTED_AT_SHUTDOWN));
        assertThatThrownBy(() -> new RecordStore(7).get(snapshot, RecordId.of(1)))
                .isInstanceOf(CommandException.class);
        assertThatThrownBy(engine::read).isInstanceOf(CommandException.class);
        rows.close();
        snapshot.close();
    }

    @Test
    void closeMeetsReadersAtWork() throws InterruptedException {
        for (long i = 1; i <= 2000; i++) {
            put(new RecordStore(7), i, "document " + i);
        }
        List<Thread> readers = new ArrayList<>();
        List<Throwable> failures = java.util.Collections.synchronizedList(new ArrayList<>());
        for (int i = 0; i < 4; i++) {
            readers.add(Thread.ofPlatform().start(() -> {
                try {
                    while (true) {
                        try (StoreSnapshot snapshot = engine.read()) {
                            ids(new RecordStore(7), snapshot);
                        }
                    }
                } catch (Throwable e) {
                    failures.add(e);
                }
            }));
        }
        while (engine.openViews() == 0) {
            Thread.onSpinWait();
        }
        engine.close();
        for (Thread reader : readers) {
            reader.join();
        }
        assertThat(failures)
                .hasSize(4)
                .allSatisfy(e -> assertThat(e)
                        .isInstanceOfSatisfying(
                                CommandException.class,
                                c -> assertThat(c.code()).isEqualTo(INTERRUPTED_AT_SHUTDOWN)));
    }

    @Test
    void aCheckpointIsAWholeDatabase() {
        put(new RecordStore(7), 1, "one");
        engine.checkpoint(folder.resolve("copy"));
        put(new RecordStore(7), 2, "two");
        try (Engine copy = Engine.open(folder.resolve("copy"), resources);
                StoreSnapshot snapshot = copy.read()) {
            assertThat(ids(new RecordStore(7), snapshot)).containsExactly(1L);
        }
    }

    @Test
    void twentyOpensAndClosesLeaveNoThread() {
        engine.close();
        int before = Thread.activeCount();
        for (int i = 0; i < 20; i++) {
            engine = Engine.open(folder.resolve("db"), resources);
            put(new RecordStore(1), i + 1, "x");
            engine.close();
        }
        assertThat(Thread.activeCount()).isEqualTo(before);
    }

    private void writeIndexBurst() {
        try (Batch batch = engine.batch()) {
            for (int id = 1; id <= IndexCompaction.MIN_BURST; id++) {
                new IndexStore(8).put(batch, Keys.ofInt(id), RecordId.of(id), new byte[0]);
            }
            engine.write(batch);
        }
    }

    private String recordCompactionTrigger() throws IOException {
        return Files.readAllLines(Collections.max(Directories.list(folder.resolve("db"), "OPTIONS-\\d+"))).stream()
                .dropWhile(line -> !line.equals("[CFOptions \"records\"]"))
                .filter(line -> line.contains("level0_file_num_compaction_trigger"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void recordsAreMergedAfterABurstOnlyIfTheyAreIdle() throws IOException {
        for (boolean updated : List.of(false, true)) {
            writeIndexBurst();
            engine.flush();
            engine.tuneCompaction();
            engine.tuneCompaction();
            if (updated) {
                put(new RecordStore(7), 1, "x".repeat(2 * IndexCompaction.IDLE_BYTES));
            }
            engine.tuneCompaction();
            assertThat(recordCompactionTrigger()).endsWith("=" + (updated ? IndexCompaction.RECORD_LEVEL_0_FILES : 1));
        }
    }

    @Test
    void indexEntriesAreFlushedOnceABurstHasEnded() {
        writeIndexBurst();
        engine.tuneCompaction();
        assertThat(engine.property("num-entries-active-mem-table")).isEqualTo(IndexCompaction.MIN_BURST);
        engine.tuneCompaction();
        assertThat(engine.property("num-entries-active-mem-table")).isZero();
        try (StoreSnapshot snapshot = engine.read();
                Rows rows = new IndexStore(8).rows(snapshot)) {
            assertThat(rows.first()).isTrue();
            assertThat(rows.skip(Long.MAX_VALUE)).isEqualTo(IndexCompaction.MIN_BURST - 1);
        }
    }

    @Test
    void releasingASnapshotDoesNotRewriteTheOplog() throws IOException {
        List<Path> files;
        try (StoreSnapshot _ = engine.read();
                Batch batch = engine.batch()) {
            batch.put(Family.OPLOG, Keys.ofInt(1), new byte[100]);
            engine.write(batch);
            engine.flush();
            files = Directories.list(folder.resolve("db"), ".*\\.sst");
            put(new RecordStore(1), 1, "later");
        }
        // RocksDB schedules such a compaction before the release returns.
        assertThat(engine.property("compaction-pending")).isZero();
        assertThat(engine.property("num-running-compactions")).isZero();
        assertThat(Directories.list(folder.resolve("db"), ".*\\.sst")).isEqualTo(files);
    }
}
