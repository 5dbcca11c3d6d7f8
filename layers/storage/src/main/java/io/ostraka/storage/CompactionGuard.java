package io.ostraka.storage;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/** Pauses RocksDB's automatic compactions while they could fill the disk, which would stop the member. Thread-safe. */
@NullMarked
final class CompactionGuard {
    /** Exceeds what a secondary keeps free, so that compaction pauses before replication does. */
    private static final long MARGIN_BYTES = 2 * StoreFiles.MIN_FREE_BYTES;

    private final long maxOutputBytes;
    private final AtomicLong incomingBytes = new AtomicLong();
    private volatile long outputBytes;
    private volatile long excessBytes;
    private volatile boolean active;
    private boolean paused;
    private long measuredVersion = -1;

    /** Assumes that any file may be in level 0 until the first {@link #check}, because RocksDB compacts as it opens. */
    CompactionGuard(Path directory, StorageLimits limits) throws IOException {
        // RocksDB keeps a quarter of its threads for flushes.
        int threads = Math.max(1, limits.backgroundJobs() - Math.max(1, limits.backgroundJobs() / 4));
        maxOutputBytes = threads * StoreHandles.MAX_COMPACTION_BYTES;
        outputBytes = Directories.list(directory, ".*\\.sst").stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
        paused = Volume.freeBytes(directory) < outputBytes + MARGIN_BYTES;
        active = !paused;
    }

    synchronized boolean isPaused() {
        return paused;
    }

    /** Makes the next {@link #check} leave room for a replicated write, which could otherwise wait forever. */
    void leaveRoomFor(long bytes) {
        incomingBytes.accumulateAndGet(bytes, Math::max);
    }

    /** Pauses or resumes compaction, given the free space that flushes and manual compactions do not need. */
    synchronized void check(StoreHandles store, LongSupplier spareBytes) throws RocksDBException {
        // Only a flush or a compaction changes the levels, and each of them installs a new version.
        long version = store.database().getAggregatedLongProperty("rocksdb.current-super-version-number");
        if (version != measuredVersion) {
            measure(store);
            measuredVersion = version;
        }
        boolean pause = spareBytes.getAsLong() - incomingBytes.getAndSet(0) < outputBytes + MARGIN_BYTES;
        if (pause != paused) {
            for (ColumnFamilyHandle family : store.handles().values()) {
                store.database()
                        .setOptions(
                                family,
                                MutableColumnFamilyOptions.builder()
                                        .setDisableAutoCompactions(pause)
                                        .build());
            }
            paused = pause;
        }
        active = !pause || (active && store.database().getLongProperty("rocksdb.num-running-compactions") > 0);
    }

    private void measure(StoreHandles store) throws RocksDBException {
        // RocksDB's limit for one compaction does not apply to level 0, whose files overlap.
        long excess = 0;
        for (Family family : Family.values()) {
            excess += Math.max(0, LevelSize.level0CompactionBytes(store, family) - StoreHandles.MAX_COMPACTION_BYTES);
        }
        excessBytes = excess;
        // The families are flushed together, so they become due together, and a checkpoint can keep all their inputs.
        outputBytes = Math.min(
                maxOutputBytes + excess, store.database().getAggregatedLongProperty("rocksdb.live-sst-files-size"));
    }

    /** Returns by how much the compactions from level 0 can exceed the usual limit. */
    long excessBytes() {
        return excessBytes;
    }

    /** Returns the disk space that automatic compactions may still take. */
    long reservedBytes() {
        return active ? outputBytes : 0;
    }
}
