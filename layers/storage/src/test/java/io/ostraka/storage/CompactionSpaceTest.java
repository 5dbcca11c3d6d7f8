package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactionSpaceTest {
    @Test
    void theReserveCoversTheUnflushedWritesOfOtherOpenStores(@TempDir Path directory) {
        int unflushed = 12 << 20;
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory.resolve("a"), resources)) {
            long alone = engine.files().usage().unflushedBytes();
            try (Engine other = Engine.open(directory.resolve("b"), resources);
                    Batch batch = other.batch()) {
                new RecordStore(1).put(batch, RecordId.of(1), new byte[unflushed]);
                other.writeUnlogged(batch);
                assertThat(engine.files().usage().unflushedBytes()).isGreaterThanOrEqualTo(alone + unflushed);
            }
            assertThat(engine.files().usage().unflushedBytes()).isEqualTo(alone);
        }
    }

    @Test
    void onlyACompactionThatFitsRuns(@TempDir Path directory) {
        long free = 12 << 20;
        RecordStore records = new RecordStore(1);
        byte[] value = new byte[1 << 20];
        new Random(1).nextBytes(value);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources)) {
            engine.tuneCompaction(free);
            for (int version = 0; version < 30; version++) {
                try (Batch batch = engine.batch()) {
                    records.put(batch, RecordId.of(1), value);
                    engine.writeUnlogged(batch);
                }
                engine.flush();
            }
            StoreFiles files = engine.files();
            assertThatThrownBy(() -> files.compactStep(
                            Family.RECORDS, records.start(), records.end(), Long.MAX_VALUE, free, () -> {}))
                    .hasMessageContaining("free disk space");
            assertThatThrownBy(() -> engine.compact(Family.RECORDS, records.start(), records.end(), true, () -> {
                        throw ErrorCode.INTERRUPTED.because("canceled");
                    }))
                    .hasMessageContaining("canceled");
            assertThat(engine.failure()).isEmpty();
            assertThat(files.tables()).hasSize(30);

            files.compactStep(Family.RECORDS, records.start(), records.end(), value.length, free, () -> {});
            assertThat(files.tables()).hasSize(1);
            assertThat(files.remainingBytes(Family.RECORDS, records.start(), records.end()))
                    .isGreaterThanOrEqualTo(value.length);
            try (Batch drop = engine.batch()) {
                records.deleteAll(drop);
                engine.writeUnlogged(drop);
            }
            assertThat(files.remainingBytes(Family.RECORDS, records.start(), records.end()))
                    .isZero();

            engine.tuneCompaction(1L << 30);
            assertThat(engine.compactionGuard().isPaused()).isFalse();
        }
    }

    @Test
    void aFreezeCancelsAManualCompaction(@TempDir Path directory) throws InterruptedException {
        RecordStore records = new RecordStore(1);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources);
                Batch batch = engine.batch()) {
            records.put(batch, RecordId.of(1), new byte[10]);
            engine.writeUnlogged(batch);
            engine.flush();
            StoreFiles files = engine.files();
            var tables = files.tables();
            Thread freezer = Thread.ofPlatform().unstarted(files::freeze);
            Runnable freezeMidway = () -> {
                freezer.start();
                while (freezer.isAlive() && freezer.getState() != Thread.State.WAITING) {
                    Thread.onSpinWait();
                }
                assertThat(files.isFrozen()).isFalse();
            };
            assertThatThrownBy(() -> files.compactStep(
                            Family.RECORDS, records.start(), records.end(), Long.MAX_VALUE, freezeMidway))
                    .hasMessageContaining("fsyncLock");
            freezer.join();
            assertThat(files.isFrozen()).isTrue();
            assertThat(files.tables()).isEqualTo(tables);
        }
    }

    @Test
    void automaticCompactionPausesForAReplicatedWriteIfBothDoNotFit(@TempDir Path directory) {
        long free = 70 << 20;
        long headroom = free - StoreFiles.MIN_FREE_BYTES;
        long incoming = 48 << 20;
        byte[] value = new byte[10 << 20];
        new Random(1).nextBytes(value);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources);
                Batch batch = engine.batch()) {
            new RecordStore(1).put(batch, RecordId.of(1), value);
            engine.writeUnlogged(batch);
            engine.flush();
            engine.tuneCompaction(free);
            assertThat(engine.files().hasRoom(incoming, headroom)).isFalse();

            engine.tuneCompaction(free);
            assertThat(engine.files().hasRoom(incoming, headroom)).isTrue();
            engine.tuneCompaction(free);
            assertThat(engine.compactionGuard().isPaused()).isTrue();

            engine.tuneCompaction(free);
            assertThat(engine.compactionGuard().isPaused()).isFalse();
        }
    }

    @Test
    void automaticCompactionPausesForAManualOneIfBothDoNotFit(@TempDir Path directory) {
        long free = 52 << 20;
        RecordStore records = new RecordStore(1);
        byte[] value = new byte[10 << 20];
        new Random(1).nextBytes(value);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory, resources);
                Batch batch = engine.batch()) {
            records.put(batch, RecordId.of(1), value);
            engine.writeUnlogged(batch);
            engine.flush();
            // The output fits, but would leave too little to replicate.
            assertThatThrownBy(() -> engine.files()
                            .compactStep(
                                    Family.RECORDS, records.start(), records.end(), Long.MAX_VALUE, 20 << 20, () -> {}))
                    .hasMessageContaining("free disk space");
            engine.tuneCompaction(free);
            assertThat(engine.compactionGuard().isPaused()).isFalse();

            engine.files().compactStep(Family.RECORDS, records.start(), records.end(), Long.MAX_VALUE, free, () -> {});
            assertThat(engine.compactionGuard().isPaused()).isTrue();
        }
    }
}
