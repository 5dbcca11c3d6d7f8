package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.CommandException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * The database as it was at one moment. Safe for many threads. The engine's close closes it, and whoever uses it
 * afterwards is told 11600 InterruptedAtShutdown, or
 * 11602 when another state took its place.
 */
public final class ReadView implements AutoCloseable {
    private static final Optional<IdleWalks.Place> ONCE = Optional.empty();

    private final Engine engine;
    private final RocksDB database;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final Overlay overlay;
    /** That whose snapshot this looks at: mostly this one. */
    private final ReadView base;

    private final long sequence;
    /** Rows in use, and where what they walk with is kept afterwards. */
    private final Map<Rows, Optional<IdleWalks.Place>> open = new ConcurrentHashMap<>();

    private final StoreHandles handles;
    private volatile boolean closed;

    /** @param overlay laid over what is read; null for none */
    ReadView(Engine engine, StoreHandles handles, Overlay overlay) {
        this.engine = engine;
        this.handles = handles;
        this.database = handles.database();
        this.overlay = overlay;
        base = this;
        snapshot = database.getSnapshot();
        sequence = snapshot.getSequenceNumber();
        options = new ReadOptions().setSnapshot(snapshot);
    }

    private ReadView(ReadView base, Overlay overlay) {
        this.engine = base.engine;
        this.database = base.database;
        this.handles = base.handles;
        this.overlay = overlay;
        this.base = base;
        snapshot = base.snapshot;
        sequence = base.sequence;
        options = base.options;
    }

    /** The same moment with rows laid over it. It lives as long as this one, and closing it does nothing. */
    public ReadView under(Overlay laid) {
        Check.that(overlay == null, "rows are laid over what is stored");
        return new ReadView(this, laid);
    }

    /** The value of a key, or null. */
    public byte[] get(Family family, byte[] key) {
        if (overlay != null) {
            Optional<byte[]> laid = overlay.get(family, key);
            if (laid != null) {
                base.check();
                return laid.orElse(null);
            }
        }
        if (!RecordCache.covers(family, key)) {
            return stored(family, key);
        }
        base.check();
        int ident = Keys.getInt(key, 0);
        long number = Keys.getLong(key, Integer.BYTES);
        byte[] value = cache().get(ident, number, sequence);
        if (value == null) {
            value = stored(family, key);
            cache().fill(ident, number, sequence, value);
        }
        return RecordRing.isAbsent(value) ? null : value;
    }

    /** Returns a block's version, or empty if the block may differ from the newest snapshot's. */
    public Optional<BlockVersion> blockVersion(int ident, long block) {
        return Optional.of(cache().blockVersion(ident, block))
                .filter(version -> overlay == null && version.sequence() <= sequence);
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

    public boolean hasOverlay() {
        return overlay != null;
    }

    void checkOpen() {
        base.check();
    }

    /** The value in the database, whatever is laid over it, or null. */
    public byte[] stored(Family family, byte[] key) {
        return values().read(buffer -> base.read(family, key, buffer));
    }

    ValueReader values() {
        return engine.values();
    }

    ScanHelpers scanHelpers() {
        return engine.scanHelpers();
    }

    private synchronized int read(Family family, byte[] key, byte[] buffer) {
        check();
        try {
            return database.get(engine.handle(family), options, key, buffer);
        } catch (RocksDBException e) {
            throw new StorageFailure("A storage read failed", e);
        }
    }

    /** The rows of a range of keys, before the first; {@code to} is not in it. Closed by this view at the latest. */
    public Rows rows(Family family, byte[] from, byte[] to) {
        return base.walk(family, from, to, overlay, false);
    }

    /** Like {@link #rows}, for a long scan that should not displace cached blocks. */
    Rows sequentialRows(Family family, byte[] from, byte[] to) {
        return base.walk(family, from, to, overlay, true);
    }

    private synchronized Rows walk(Family family, byte[] from, byte[] to, Overlay laidOver, boolean sequential) {
        check();
        Supplier<Walk> opener = () -> Walk.below(database, engine.handle(family), to, snapshot, sequential);
        Rows rows = new Rows(this, family, from, to, laidOver, opener);
        open.put(rows, ONCE);
        return rows;
    }

    /**
     * The rows whose keys begin with a number, to {@link Rows#find} some of them: what others have looked with is used again.
     */
    Rows near(Family family, int number) {
        return base.again(new IdleWalks.Place(family, number), overlay);
    }

    private synchronized Rows again(IdleWalks.Place place, Overlay laidOver) {
        check();
        Rows rows = new Rows(
                this,
                place.family(),
                Keys.ofInt(place.number()),
                Keys.ofInt(place.number() + 1),
                laidOver,
                () -> pooled(place));
        open.put(rows, Optional.of(place));
        return rows;
    }

    private Walk pooled(IdleWalks.Place place) {
        Walk idle = engine.idle().take(place);
        Walk walk = idle != null
                ? idle
                : Walk.again(database, engine.handle(place.family()), Keys.ofInt(place.number() + 1));
        try {
            walk.moveTo(snapshot, sequence);
        } catch (StorageFailure failed) {
            walk.close();
            throw failed;
        }
        return walk;
    }

    /** What it walked with is closed, or kept for the next. Only then it is forgotten: who closes the database waits for it. */
    void closed(Rows rows, Walk walk) {
        open.getOrDefault(rows, ONCE)
                .filter(_ -> walk.iterator().isOwningHandle())
                .ifPresentOrElse(place -> engine.idle().give(place, walk), walk::close);
        open.remove(rows);
    }

    /** How many rows had been written when this was opened, as RocksDB counts: two views of one number see the same. */
    public long sequence() {
        return sequence;
    }

    int releaseIdleIterators() {
        int count = 0;
        for (Rows rows : open.keySet()) {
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
            options.close();
            database.releaseSnapshot(snapshot);
        }
        engine.closed(this);
    }
}
