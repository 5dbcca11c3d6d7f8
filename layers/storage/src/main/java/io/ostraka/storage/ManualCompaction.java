package io.ostraka.storage;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
import io.ostraka.core.time.Clock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * One compaction of a range, which a monitor thread cancels when a check fails. RocksDB cannot be interrupted.
 */
@NullMarked
final class ManualCompaction {
    private static final long POLL_NANOS = 2_000_000;

    private final Runnable check;
    private volatile @Nullable CommandException cancellation;
    private boolean finished;

    /** @param check throws CommandException to cancel. It is polled from another thread, and must not wait for the store */
    ManualCompaction(Runnable check) {
        this.check = check;
    }

    /** Throws the check's error if the compaction was canceled. RocksDB then deletes its unfinished output. */
    void run(StoreHandles store, Family family, byte[] from, byte[] to, boolean rewriteLastLevel)
            throws RocksDBException {
        check.run();
        try (CompactRangeOptions options = new CompactRangeOptions()
                .setExclusiveManualCompaction(false)
                .setBottommostLevelCompaction(
                        rewriteLastLevel ? BottommostLevelCompaction.kForceOptimized : BottommostLevelCompaction.kSkip)
                .setCanceled(false)) {
            try {
                Async.platformExecutor("compaction-monitor").execute(() -> {
                    while (poll(options)) {
                        Clock.SYSTEM.pause(POLL_NANOS);
                    }
                });
                store.database().compactRange(store.handle(family), from, to, options);
            } catch (RocksDBException e) {
                CommandException reason = cancellation;
                if (reason != null && isIncomplete(e)) {
                    throw reason;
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
        if (finished) {
            return false;
        }
        try {
            check.run();
            return true;
        } catch (CommandException reason) {
            cancellation = reason;
            options.setCanceled(true);
            return false;
        }
    }

    /** Keeps the monitor away from the native options, which are freed next. */
    private synchronized void finish() {
        finished = true;
    }
}
