package io.ostraka.storage;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * One compaction of a range, which is canceled before it fills the disk. Its size can only be estimated: checkpoints
 * and iterators keep its inputs, and other writers share the disk.
 */
@NullMarked
final class ManualCompaction {
    private static final long POLL_NANOS = 2_000_000;

    private final BooleanSupplier diskFull;
    private boolean finished;

    /** @param diskFull is polled from another thread, and must not wait for the store */
    ManualCompaction(BooleanSupplier diskFull) {
        this.diskFull = diskFull;
    }

    /** Throws OutOfDiskSpace if the compaction was canceled. RocksDB then deletes its unfinished output. */
    void run(StoreHandles store, Family family, byte[] from, byte[] to) throws RocksDBException {
        try (CompactRangeOptions options = new CompactRangeOptions()
                .setExclusiveManualCompaction(false)
                .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
                .setCanceled(diskFull.getAsBoolean())) {
            try {
                var _ = Thread.ofPlatform().daemon().name("compaction-monitor").start(() -> {
                    while (poll(options)) {
                        Clock.SYSTEM.pause(POLL_NANOS);
                    }
                });
                store.database().compactRange(store.handle(family), from, to, options);
            } catch (RocksDBException e) {
                if (options.canceled() && isIncomplete(e)) {
                    throw ErrorCode.OUT_OF_DISK_SPACE.because(
                            "Compaction was canceled because the disk is nearly full");
                }
                throw e;
            } finally {
                finish();
            }
        }
    }

    static boolean isIncomplete(RocksDBException e) {
        return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete;
    }

    private synchronized boolean poll(CompactRangeOptions options) {
        if (!finished && diskFull.getAsBoolean()) {
            options.setCanceled(true);
        }
        return !finished;
    }

    /** Keeps the monitor away from the native options, which are freed next. */
    private synchronized void finish() {
        finished = true;
    }
}
