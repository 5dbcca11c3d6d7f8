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
 * The database as it was at one moment. Safe for many threads. The engine's close closes it, and whoever uses it
 * afterwards is told 11600 InterruptedAtShutdown, or
 * 11602 when another state took its place.
 */
public final class ReadView implements AutoCloseable {
    private static final Optional<IdleWalks.Place> ONCE = Optional.empty();

    private final Engine engine;
    private final RocksDB database;
    private final SharedSnapshots.Shared shared;

    /** From the lowest to the highest. */
    private final List<Layer> layers;
    /** That whose snapshot this looks at: mostly this one. */
    private final ReadView base;

    private final long sequence;
    /** Rows in use, and where what they walk with is kept afterwards. */
    private final Map<SnapshotRows, Optional<IdleWalks.Place>> open = new ConcurrentHashMap<>();

    private final StoreHandles handles;
    private final SealedReader sealed = new SealedReader(this);
    private volatile boolean closed;

    ReadView(Engine engine, StoreHandles handles) {
        this.engine = engine;
        this.handles = handles;
        this.database = handles.database();
        layers = List.of();
        base = this;
        shared = handles.snapshots().acquire();
        sequence = shared.sequence;
    }

    private ReadView(ReadView base, List<Layer> layers) {
        this.engine = base.engine;
        this.database = base.database;
        this.handles = base.handles;
        this.layers = layers;
        this.base = base;
        shared = base.shared;
        sequence = base.sequence;
    }

    /** Adds a layer. The result lives as long as this view, and closing it does nothing. */
    public ReadView under(Layer top) {
        List<Layer> all = new ArrayList<>(layers);
        all.add(top);
        return new ReadView(base, all);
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
        return base.walk(family, Keys.ofInt(ident), Keys.ofInt(ident + 1), false);
    }

    /** Like {@link #physicalRows}, for {@link Rows#seekRange}. */
    Rows physicalRanges(Family family, int ident) {
        return base.again(new IdleWalks.Place(family, ident));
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

    /** The value in the database, whatever is laid over it, or null. */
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

    /** The rows of a range of keys, before the first; {@code to} is not in it. Closed by this view at the latest. */
    public Rows rows(Family family, byte[] from, byte[] to) {
        return layered(base.walk(family, from, to, false), family, from, to, false);
    }

    /** Like {@link #rows}, for a long scan that should not displace cached blocks. */
    public Rows sequentialRows(Family family, byte[] from, byte[] to) {
        return layered(base.walk(family, from, to, true), family, from, to, true);
    }

    private synchronized SnapshotRows walk(Family family, byte[] from, byte[] to, boolean sequential) {
        check();
        Supplier<Walk> opener = () -> Walk.below(database, engine.handle(family), to, shared.snapshot, sequential);
        SnapshotRows rows = new SnapshotRows(this, family, from, to, opener);
        open.put(rows, ONCE);
        return rows;
    }

    /**
     * The rows whose keys begin with a number, to {@link Rows#seekRange} some of them: what others have looked with is used again.
     */
    Rows near(Family family, int number) {
        return layered(physicalRanges(family, number), family, Keys.ofInt(number), Keys.ofInt(number + 1), false);
    }

    /** Opens an iterator that shares no state with earlier reads. The caller must close it before this view can close. */
    Walk openUnpooled(Family family, byte[] to) {
        return Walk.below(database, engine.handle(family), to, shared.snapshot, false);
    }

    private synchronized SnapshotRows again(IdleWalks.Place place) {
        check();
        SnapshotRows rows = new SnapshotRows(
                this, place.family(), Keys.ofInt(place.number()), Keys.ofInt(place.number() + 1), () -> pooled(place));

        open.put(rows, Optional.of(place));
        return rows;
    }

    private Walk pooled(IdleWalks.Place place) {
        Walk idle = engine.idle().take(place);
        Walk walk = idle != null
                ? idle
                : Walk.again(database, engine.handle(place.family()), Keys.ofInt(place.number() + 1));
        try {
            walk.moveTo(shared.snapshot, sequence);
        } catch (StorageFailure failed) {
            walk.close();
            throw failed;
        }
        return walk;
    }

    /** What it walked with is closed, or kept for the next. Only then it is forgotten: who closes the database waits for it. */
    void closed(SnapshotRows rows, Walk walk) {
        open.getOrDefault(rows, ONCE)
                .filter(_ -> walk.iterator().isOwningHandle())
                .ifPresentOrElse(place -> engine.idle().give(place, walk), walk::close);
        open.remove(rows);
    }

    /** Estimates the present size of a range of keys, whatever this snapshot's age. */
    public long estimatedBytes(Family family, byte[] from, byte[] to) {
        return engine.estimatedBytes(family, from, to);
    }

    /** How many rows had been written when this was opened, as RocksDB counts: two views of one number see the same. */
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
