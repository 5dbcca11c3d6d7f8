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

    private boolean closed;

    /** @param overlay laid over what is read; null for none */
    ReadView(Engine engine, RocksDB database, Overlay overlay) {
        this.engine = engine;
        this.database = database;
        this.overlay = overlay;
        base = this;
        snapshot = database.getSnapshot();
        sequence = snapshot.getSequenceNumber();
        options = new ReadOptions().setSnapshot(snapshot);
    }

    private ReadView(ReadView base, Overlay overlay) {
        this.engine = base.engine;
        this.database = base.database;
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
        return stored(family, key);
    }

    /** The value in the database, whatever is laid over it, or null. */
    public byte[] stored(Family family, byte[] key) {
        return values().read(buffer -> base.read(family, key, buffer));
    }

    ValueReader values() {
        return engine.values();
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
        return base.walk(family, from, to, overlay);
    }

    private synchronized Rows walk(Family family, byte[] from, byte[] to, Overlay laidOver) {
        check();
        Supplier<Walk> opener = () -> Walk.below(database, engine.handle(family), to, snapshot);
        Walk walk = opener.get();
        LaidOver laid = laidOver == null ? null : new LaidOver(walk.iterator(), laidOver.range(family, from, to), from);
        Rows rows = new Rows(this, walk, from, laid, laid == null ? opener : null);
        open.put(rows, ONCE);
        return rows;
    }

    /**
     * The rows whose keys begin with a number, to {@link Rows#find} some of them: what others have looked with is used again.
     */
    Rows near(Family family, int number) {
        return overlay != null
                ? rows(family, Keys.ofInt(number), Keys.ofInt(number + 1))
                : base.again(new IdleWalks.Place(family, number));
    }

    private synchronized Rows again(IdleWalks.Place place) {
        check();
        Walk idle = engine.idle().take(place);
        Walk walk = idle != null
                ? idle
                : Walk.again(database, engine.handle(place.family()), Keys.ofInt(place.number() + 1));
        try {
            walk.moveTo(snapshot);
        } catch (StorageFailure failed) {
            walk.close();
            throw failed;
        }
        Rows rows = new Rows(this, walk, Keys.ofInt(place.number()), null, null);
        open.put(rows, Optional.of(place));
        return rows;
    }

    /** What it walked with is closed, or kept for the next. Only then it is forgotten: who closes the database waits for it. */
    void closed(Rows rows, Walk walk) {
        open.getOrDefault(rows, ONCE).ifPresentOrElse(place -> engine.idle().give(place, walk), walk::close);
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

    private synchronized void check() {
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
