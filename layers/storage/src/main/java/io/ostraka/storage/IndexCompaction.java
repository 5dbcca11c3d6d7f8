package io.ostraka.storage;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * Adapts the compaction of indexes to the workload. Each seek visits every level 0 file, but each merge of those small
 * files rewrites the level below. Many files are therefore kept during a bulk load, and none after it. That final merge
 * includes the records, which compress best in the last level, unless they are still being updated. Thread-safe.
 */
@NullMarked
final class IndexCompaction {
    static final int LEVEL_0_FILES = 4;
    static final int BULK_LEVEL_0_FILES = 20;
    static final int RECORD_LEVEL_0_FILES = 12;
    static final long MIN_BURST = 50_000;
    /** A burst of this many entries is worth merging into a store of any size. */
    private static final long LARGE_BURST = 1_000_000;

    private static final long IDLE_WRITES = 200;
    static final int IDLE_BYTES = 256 << 10;
    private static final long BULK_WRITES = 10_000;

    private final AtomicLong recent = new AtomicLong();
    private final AtomicLong recentBytes = new AtomicLong();
    private final LongAdder seeks = new LongAdder();
    private long unmerged;
    private boolean flushing;
    private boolean mergingRecords;
    private int trigger = LEVEL_0_FILES;
    // Both lose a quarter at each check.
    private long writeRate;
    private long seekRate;

    void sought() {
        seeks.increment();
    }

    void wrote(int indexEntries, long batchBytes) {
        recentBytes.addAndGet(batchBytes);
        recent.addAndGet(indexEntries);
    }

    /** Called about once a second. The work runs on RocksDB's threads. */
    synchronized void check(StoreHandles store) throws RocksDBException {
        ColumnFamilyHandle index = Objects.requireNonNull(store.handles().get(Family.INDEX));
        long written = recent.getAndSet(0);
        unmerged += written;
        writeRate = writeRate * 3 / 4 + written;
        seekRate = seekRate * 3 / 4 + seeks.sumThenReset();
        boolean idle = written <= IDLE_WRITES;
        // Updates of unindexed fields fill memtables without writing index entries.
        boolean recordsIdle = recentBytes.getAndSet(0) <= IDLE_BYTES;
        if (idle
                && unmerged >= MIN_BURST
                && unmerged
                        >= Math.min(
                                LARGE_BURST,
                                store.database().getLongProperty(index, "rocksdb.estimate-num-keys") / 8)) {
            unmerged = 0;
            try (FlushOptions flush = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
                store.database().flush(flush, List.copyOf(store.handles().values()));
            }
            flushing = true;
        } else if (idle && flushing) {
            // A merge that starts before the flush ends would have to be repeated.
            flushing = store.database().getLongProperty(index, "rocksdb.num-immutable-mem-table") > 0;
            if (!flushing) {
                setTrigger(store, 1);
                setMergingRecords(store, recordsIdle);
            }
        } else if (!idle && writeRate > Math.max(BULK_WRITES, 2 * seekRate)) {
            setTrigger(store, BULK_LEVEL_0_FILES);
        } else if (trigger == 1 ? !idle || isMerged(store) : seekRate > writeRate) {
            setTrigger(store, LEVEL_0_FILES);
        }
        if (trigger != 1 || !recordsIdle) {
            setMergingRecords(store, false);
        }
    }

    private void setMergingRecords(StoreHandles store, boolean wanted) throws RocksDBException {
        if (mergingRecords != wanted) {
            setTrigger(store, Family.RECORDS, wanted ? 1 : RECORD_LEVEL_0_FILES);
            mergingRecords = wanted;
        }
    }

    private boolean isMerged(StoreHandles store) throws RocksDBException {
        return LevelSize.of(store, Family.INDEX).getFirst().files() == 0
                && (!mergingRecords
                        || LevelSize.of(store, Family.RECORDS).getFirst().files() == 0);
    }

    private void setTrigger(StoreHandles store, int wanted) throws RocksDBException {
        if (trigger != wanted) {
            setTrigger(store, Family.INDEX, wanted);
            trigger = wanted;
        }
    }

    private static void setTrigger(StoreHandles store, Family family, int files) throws RocksDBException {
        store.database()
                .setOptions(
                        store.handle(family),
                        MutableColumnFamilyOptions.builder()
                                .setLevel0FileNumCompactionTrigger(files)
                                .build());
    }
}
