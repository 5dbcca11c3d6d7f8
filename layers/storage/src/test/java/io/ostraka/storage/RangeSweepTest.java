package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Clock;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RangeSweepTest {
    private static final RecordStore RECORDS = new RecordStore(1);
    private static final int PER_FILE = 100;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Random random = new Random(1);
    private Engine engine;

    @BeforeEach
    void fillTenFiles(@TempDir Path directory) {
        engine = Engine.open(directory, resources);
        for (int file = 0; file < 10; file++) {
            put(file);
            moveDown();
        }
        assertThat(engine.files().tables()).hasSize(10);
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    @Test
    void aDeletedRunIsFreedWithoutRewritingTheOtherFiles() {
        List<Path> before = engine.files().tables();
        try (Batch batch = engine.batch()) {
            batch.deleteRecordRun(LongStream.rangeClosed(3 * PER_FILE + 1, 6 * PER_FILE)
                    .mapToObj(RecordId::of)
                    .map(RECORDS::key)
                    .toList());
            engine.writeUnlogged(batch);
        }
        assertThat(engine.property("num-entries-active-mem-table")).isOne();
        sweep(RangeSweep.Target.DELETED_KEYS);
        assertThat(engine.files().tables()).hasSize(7).isSubsetOf(before);
    }

    @Test
    void deletingTheOldestTenthKeepsTheOtherFiles() {
        List<Path> before = engine.files().tables();
        delete(0);
        sweep(RangeSweep.Target.DELETED_KEYS);
        assertThat(engine.files().tables()).hasSize(9).isSubsetOf(before);
    }

    @Test
    void tombstonesThatASnapshotKeptInTheLastLevelAreFreed() {
        List<Path> before = engine.files().tables();
        try (StoreSnapshot _ = engine.read()) {
            delete(7);
            moveDown();
        }
        assertThat(engine.files().tables()).hasSize(10);
        sweep(RangeSweep.Target.DELETED_KEYS);
        assertThat(engine.files().tables()).hasSize(9).isSubsetOf(before);
    }

    @Test
    void overwrittenVersionsAreFreedOnlyOnRequest() {
        put(3);
        sweep(RangeSweep.Target.DELETED_KEYS);
        assertThat(engine.files().tables()).hasSize(11);
        sweep(RangeSweep.Target.OLD_VERSIONS);
        assertThat(engine.files().tables()).hasSize(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDroppedRangeLeavesNoFile(boolean compactedUnderSnapshot) {
        try (StoreSnapshot _ = engine.read();
                Batch batch = engine.batch()) {
            RECORDS.deleteAll(batch);
            engine.writeUnlogged(batch);
            if (compactedUnderSnapshot) {
                moveDown();
            }
        }
        sweep(RangeSweep.Target.WHOLE_RANGE);
        assertThat(engine.files().tables()).isEmpty();
    }

    private void put(int file) {
        try (Batch batch = engine.batch()) {
            for (long i = 1; i <= PER_FILE; i++) {
                byte[] value = new byte[100];
                random.nextBytes(value);
                RECORDS.put(batch, RecordId.of((long) file * PER_FILE + i), value);
            }
            engine.writeUnlogged(batch);
        }
    }

    private void delete(int file) {
        try (Batch batch = engine.batch()) {
            for (long i = 1; i <= PER_FILE; i++) {
                batch.delete(Family.RECORDS, RECORDS.key(RecordId.of((long) file * PER_FILE + i)));
            }
            engine.writeUnlogged(batch);
        }
    }

    private void moveDown() {
        engine.flush();
        engine.compact(Family.RECORDS, RECORDS.start(), RECORDS.end(), false, () -> {});
    }

    private void sweep(RangeSweep.Target target) {
        RangeSweep sweep = new RangeSweep(
                engine,
                new TableListing(engine, Family.RECORDS, Clock.SYSTEM),
                RECORDS.start(),
                RECORDS.end(),
                target,
                Long.MAX_VALUE);
        engine.flush();
        while (!sweep.isDone()) {
            assertThat(sweep.step()).isTrue();
        }
    }
}
