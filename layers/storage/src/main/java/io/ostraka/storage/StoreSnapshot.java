package io.ostraka.storage;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The store's keys and values at one moment. After the engine closes, reads throw InterruptedAtShutdown, or
 * InterruptedDueToReplStateChange if a checkpoint has replaced the store. Thread-safe.
 */
public final class StoreSnapshot implements AutoCloseable {
    private static final Optional<IteratorPool.Prefix> UNPOOLED = Optional.empty();

    private final Engine engine;
    private final RocksDB database;
    private final SharedSnapshots.Shared shared;

    /** From the lowest to the highest. */
    private final List<Layer> layers;
    /** The owner of the RocksDB snapshot: this object, unless it has layers. */
    private final StoreSnapshot base;

    private final long sequence;
    /** The open cursors, each with the pool entry to which its iterator returns. */
    private final Map<SnapshotRows, Optional<IteratorPool.Prefix>> open = new ConcurrentHashMap<>();

    private final StoreHandles handles;
    private final SealedReader sealed = new SealedReader(this);
    private volatile boolean closed;

    StoreSnapshot(Engine engine, StoreHandles handles) {
        this.engine = engine;
        this.handles = handles;
        this.database = handles.database();
        layers = List.of();
        base = this;
        shared = handles.snapshots().acquire();
        sequence = shared.sequence;
    }

    private StoreSnapshot(StoreSnapshot base, List<Layer> layers) {
        this.engine = base.engine;
        this.database = base.database;
        this.handles = base.handles;
        this.layers = layers;
        this.base = base;
        shared = base.shared;
        sequence = base.sequence;
    }

    /** Adds a layer. The result lives as long as this snapshot, and closing it does nothing. */
    public StoreSnapshot under(Layer top) {
        List<Layer> all = new ArrayList<>(layers);
        all.add(top);
        return new StoreSnapshot(base, all);
    }

    /** The value of a key, or null. */
    public byte[] get(Family family, byte[] key) {
        return get(family, key, layers.size());
    }

    private byte[] get(Family family, byte[] key, int depth) {
        if (depth > 0) {
            base.check();
            Layer layer = layers.get(depth - 1);
            return layer.covers(family, key)
                    ? layer.get(family, key, () -> get(family, key, depth - 1))
                    : get(family, key, depth - 1);
        }
        if (!RecordCache.covers(family, key) || sealedIdents().covers(family, key)) {
            return stored(family, key);
        }
        base.check();
        int ident = Keys.getInt(key, 0);
        long number = RecordId.numberAtEnd(key);
        byte[] value = cache().get(ident, number, sequence);
        if (value != null) {
            checkCached(key, value);
            return RecordRing.isAbsent(value) ? null : value;
        }
        value = stored(family, key);
        // The cache knows a record only by its number, which can exist under another order key.
        if (value != null || RecordId.lengthAtEnd(key) == RecordId.NUMBER_SIZE) {
            cache().fill(ident, number, sequence, value);
        }
        return value;
    }

    /** In checked mode, compares a sample of the record cache's answers with the store. */
    public void checkCached(byte[] key, byte[] answer) {
        if (CheckedMode.samples(RecordId.numberAtEnd(key) + sequence)) {
            StoreChecks.checkAnswer(
                    "the record cache", key, RecordRing.isAbsent(answer) ? null : answer, stored(Family.RECORDS, key));
        }
    }

    /** Returns the record with a number if it is cached, or null. */
    public byte[] cachedRecord(int ident, long number) {
        base.check();
        byte[] value = isLayered(ident) || isSealed(ident) ? null : cache().get(ident, number, sequence);
        return RecordRing.isAbsent(value) ? null : value;
    }

    /** Whether a collection or index may have blocks, which the record cache does not cover. */
    public boolean isSealed(int ident) {
        return sealedIdents().contains(ident);
    }

    SealedIdents sealedIdents() {
        return handles.sealed();
    }

    /** Returns an ident's rows as RocksDB holds them, with deletion markers and without decoding blocks. */
    Rows physicalRows(Family family, int ident) {
        return base.openRows(family, Keys.ofInt(ident), Keys.ofInt(ident + 1), false);
    }

    /** Like {@link #physicalRows}, for {@link Rows#seekRange}. */
    Rows physicalRanges(Family family, int ident) {
        return base.pooledRows(new IteratorPool.Prefix(family, ident));
    }

    RecordCache cache() {
        return handles.cache();
    }

    EmptyRanges emptyRanges(Family family) {
        return handles.emptyRanges().get(family);
    }

    void countSeek(Family family) {
        if (family == Family.INDEX) {
            handles.indexCompaction().sought();
        }
    }

    /** Returns the same data as the view of a given time. It lives as long as this snapshot, and closing it does nothing. */
    public StoreSnapshot asView() {
        return new StoreSnapshot(base, layers);
    }

    /** Whether this is the view of a transaction or of a given time, which has layers or may have them at its next read. */
    public boolean isView() {
        return base != this;
    }

    /** Whether a collection may differ from the stored one, so that caches do not apply. */
    public boolean isLayered(int ident) {
        return !layers.isEmpty() && layers.stream().anyMatch(layer -> layer.covers(Family.RECORDS, Keys.ofInt(ident)));
    }

    private Rows layered(Rows stored, Family family, byte[] from, byte[] to, boolean sequential) {
        Rows rows = sealedIdents().covers(family, from) ? new SealedRows(this, stored, from, to, !sequential) : stored;
        for (Layer layer : layers) {
            if (layer.covers(family, from)) {
                rows = new MergedRows(rows, layer, family, from, to);
            }
        }
        return rows;
    }

    void checkOpen() {
        base.check();
    }

    /** Returns the stored value, ignoring layers, or null. */
    public byte[] stored(Family family, byte[] key) {
        return sealedIdents().covers(family, key) ? readSealed(family, key) : physical(family, key);
    }

    private byte[] readSealed(Family family, byte[] key) {
        base.check();
        return base.sealed.get(family, key);
    }

    /** Returns a value as RocksDB holds it, or null. */
    byte[] physical(Family family, byte[] key) {
        return values().read(buffer -> base.read(family, key, buffer));
    }

    StorageFailure scanFailed(RocksDBException cause) {
        return engine.readFailed("A storage scan failed", cause);
    }

    ValueReader values() {
        return engine.values();
    }

    /** Reads records of this snapshot on any thread. Returns a value's size, or a negative number if it is absent. */
    interface RecordSource {
        int read(byte[] key, byte[] buffer, boolean cacheBlocks);
    }

    /** Keeps the snapshot open while {@code reads} runs, so that its threads need no lock. Ignores layers. */
    void readRecords(Consumer<RecordSource> reads) {
        synchronized (base) {
            base.check();
            try (ReadOptions uncached =
                    new ReadOptions().setSnapshot(shared.snapshot).setFillCache(false)) {
                reads.accept((key, buffer, cacheBlocks) -> {
                    try {
                        return database.get(
                                engine.handle(Family.RECORDS), cacheBlocks ? shared.options : uncached, key, buffer);
                    } catch (RocksDBException e) {
                        throw engine.readFailed("A storage read failed", e);
                    }
                });
            }
        }
    }

    private synchronized int read(Family family, byte[] key, byte[] buffer) {
        check();
        try {
            return database.get(engine.handle(family), shared.options, key, buffer);
        } catch (RocksDBException e) {
            throw engine.readFailed("A storage read failed", e);
        }
    }

    /** Opens a cursor before the first key of a range; {@code to} is exclusive. Closing this snapshot closes it. */
    public Rows rows(Family family, byte[] from, byte[] to) {
        return layered(base.openRows(family, from, to, false), family, from, to, false);
    }

    /** Like {@link #rows}, for a long scan that should not displace cached blocks. */
    public Rows sequentialRows(Family family, byte[] from, byte[] to) {
        return layered(base.openRows(family, from, to, true), family, from, to, true);
    }

    private synchronized SnapshotRows openRows(Family family, byte[] from, byte[] to, boolean sequential) {
        check();
        Supplier<StoreIterator> opener =
                () -> StoreIterator.below(database, engine.handle(family), to, shared.snapshot, sequential);
        SnapshotRows rows = new SnapshotRows(this, family, from, to, opener);
        open.put(rows, UNPOOLED);
        return rows;
    }

    /** Opens a pooled cursor over one collection or index, for {@link Rows#seekRange}. */
    Rows near(Family family, int number) {
        return layered(physicalRanges(family, number), family, Keys.ofInt(number), Keys.ofInt(number + 1), false);
    }

    /** Opens an iterator that shares no state with earlier reads. The caller must close it before this snapshot can close. */
    StoreIterator openUnpooled(Family family, byte[] to) {
        return StoreIterator.unlimited(database, engine.handle(family), to, shared.snapshot);
    }

    private synchronized SnapshotRows pooledRows(IteratorPool.Prefix prefix) {
        check();
        SnapshotRows rows = new SnapshotRows(
                this,
                prefix.family(),
                Keys.ofInt(prefix.number()),
                Keys.ofInt(prefix.number() + 1),
                () -> pooled(prefix));

        open.put(rows, Optional.of(prefix));
        return rows;
    }

    private StoreIterator pooled(IteratorPool.Prefix prefix) {
        StoreIterator idle = engine.idle().take(prefix);
        StoreIterator iterator = idle != null
                ? idle
                : StoreIterator.reusable(database, engine.handle(prefix.family()), Keys.ofInt(prefix.number() + 1));
        try {
            iterator.moveTo(shared.snapshot, sequence);
        } catch (StorageFailure failed) {
            iterator.close();
            throw failed;
        }
        return iterator;
    }

    /** Closes or pools a cursor's iterator. The cursor stays listed until then, so that closing the database waits for it. */
    void closed(SnapshotRows rows, StoreIterator iterator) {
        open.getOrDefault(rows, UNPOOLED)
                .filter(_ -> iterator.iterator().isOwningHandle())
                .ifPresentOrElse(prefix -> engine.idle().give(prefix, iterator), iterator::close);
        open.remove(rows);
    }

    /** Whether this snapshot is open and has a key in a range, so that compaction must keep data there. */
    public boolean retainsKeys(Family family, byte[] from, byte[] to) {
        try (Rows rows = base.openRows(family, from, to, false)) {
            return rows.first();
        } catch (CommandException e) {
            if (!base.closed) {
                throw e;
            }
            return false;
        }
    }

    boolean isClosed() {
        return base.closed;
    }

    /** Estimates the present size of a range of keys, whatever this snapshot's age. */
    public long estimatedBytes(Family family, byte[] from, byte[] to) {
        return engine.estimatedBytes(family, from, to);
    }

    /** RocksDB's sequence number. Snapshots with the same number see the same data. */
    public long sequence() {
        return sequence;
    }

    int releaseIdleIterators() {
        int count = 0;
        for (SnapshotRows rows : open.keySet()) {
            count += rows.releaseIfIdle() ? 1 : 0;
        }
        return count;
    }

    CommandException endedError() {
        return engine.endedError();
    }

    private void check() {
        if (closed) {
            throw engine.endedError();
        }
    }

    @Override
    public void close() {
        if (base != this) {
            return;
        }
        open.keySet().forEach(Rows::close);
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            open.keySet().forEach(Rows::close);
            shared.release();
        }
        engine.closed(this);
    }
}
