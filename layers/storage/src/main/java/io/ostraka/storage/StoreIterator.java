package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import org.rocksdb.AbstractSlice;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DirectSlice;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** A RocksDB iterator with its upper bound and options. Not thread-safe. */
final class StoreIterator implements AutoCloseable {
    /** Capacity of a reusable upper bound. A longer bound is rounded up to fit. */
    static final int BOUND_BYTES = 512;

    /** A move ends with the status Incomplete after it has skipped this many tombstones and invisible versions. */
    static final int MAX_SKIPPED_KEYS = 128;

    private static final int READAHEAD_BYTES = 256 << 10;

    /** The memory of the upper bound, if it can change. */
    private final Optional<ByteBuffer> bound;

    private final AbstractSlice<?> upper;
    private final ReadOptions options;
    private final RocksIterator iterator;

    /** The sequence number of the snapshot that it was last moved to. */
    private long sequence = -1;

    private StoreIterator(
            RocksDB database,
            ColumnFamilyHandle family,
            AbstractSlice<?> upper,
            Optional<ByteBuffer> bound,
            Snapshot at,
            boolean sequential,
            int maxSkippedKeys) {
        this.upper = upper;
        this.bound = bound;
        // A seek uses the Bloom filter if all keys up to the bound share the filtered prefix.
        options = new ReadOptions()
                .setIterateUpperBound(upper)
                .setAutoPrefixMode(bound.isPresent())
                .setMaxSkippableInternalKeys(maxSkippedKeys);
        if (at != null) {
            options.setSnapshot(at);
        }
        if (sequential) {
            options.setFillCache(false).setReadaheadSize(READAHEAD_BYTES);
        }
        iterator = database.newIterator(family, options);
    }

    /**
     * Opens an iterator below the exclusive bound {@code to}.
     *
     * @param sequential whether it reads ahead and leaves the block cache unchanged, which suits only long scans
     */
    static StoreIterator below(
            RocksDB database, ColumnFamilyHandle family, byte[] to, Snapshot at, boolean sequential) {
        return new StoreIterator(database, family, new Slice(to), Optional.empty(), at, sequential, MAX_SKIPPED_KEYS);
    }

    /** Opens an iterator below the exclusive bound {@code to} whose moves never stop early. */
    static StoreIterator unlimited(RocksDB database, ColumnFamilyHandle family, byte[] to, Snapshot at) {
        return new StoreIterator(database, family, new Slice(to), Optional.empty(), at, false, 0);
    }

    /** Opens an iterator whose bound and snapshot can change. Call {@link #moveTo} before using it. */
    static StoreIterator reusable(RocksDB database, ColumnFamilyHandle family, byte[] to) {
        ByteBuffer bound = ByteBuffer.allocateDirect(BOUND_BYTES).put(0, to);
        return new StoreIterator(
                database, family, new DirectSlice(bound, to.length), Optional.of(bound), null, false, MAX_SKIPPED_KEYS);
    }

    RocksIterator iterator() {
        return iterator;
    }

    /**
     * Returns the key that an incomplete move was examining. RocksDB calls it the property {@code rocksdb.iterator.internal-key}.
     * Its Java API lacks iterator properties, but {@code key()} returns the same field, as {@code TombstoneScanTest} checks.
     */
    byte[] stoppedAt() {
        return iterator.key();
    }

    /** Moves to a snapshot with the given sequence number. */
    void moveTo(Snapshot snapshot, long wanted) {
        if (wanted == sequence) {
            return;
        }
        try {
            iterator.refresh(snapshot);
            sequence = wanted;
        } catch (RocksDBException e) {
            throw new StorageFailure("A storage read failed", e);
        }
    }

    /** Changes the upper bound. RocksDB reads it from memory at each seek, so it applies from the next one. */
    void endBefore(byte[] to) {
        byte[] fitting = to.length <= BOUND_BYTES ? to : Keys.after(Arrays.copyOf(to, BOUND_BYTES));
        ByteBuffer unused = bound.orElseThrow().put(0, fitting);
        ((DirectSlice) upper).setLength(fitting.length);
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        upper.close();
    }
}
