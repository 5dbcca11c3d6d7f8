package io.ostraka.sharding.shard;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The databases whose primary is this shard, as the config servers last described them. Thread-safe. */
@NullMarked
public final class DatabaseCache {
    /** A reply of the config servers. A database is {@code closed} while {@code movePrimary} is taking it away. */
    record Loaded(KnownDatabase database, boolean closed) {}

    private final Map<String, KnownDatabase> open = new ConcurrentHashMap<>();

    /**
     * The versions of closed databases. No collection may be created in them. Each request asks the config servers, which know when
     * the move has ended even if its coordinator never reports that.
     */
    private final Map<String, BsonDocument> closed = new ConcurrentHashMap<>();

    /** Held for changes of both maps. */
    private final ReentrantLock lock = new ReentrantLock();

    /** A reply to a request that was sent before an invalidation may be out of date. */
    private final AtomicLong invalidations = new AtomicLong();

    /** Returns the number of open databases. */
    public int size() {
        return open.size();
    }

    Optional<KnownDatabase> find(String database) {
        return Optional.ofNullable(open.get(database));
    }

    /** Returns the version of an open database, which requests can use without asking the config servers. */
    Optional<BsonDocument> version(String database) {
        return find(database).map(KnownDatabase::version);
    }

    Optional<BsonDocument> closedVersion(String database) {
        return Optional.ofNullable(closed.get(database));
    }

    /** Runs a request to the config servers, and caches its result unless any database was invalidated meanwhile. */
    KnownDatabase load(String database, Supplier<Loaded> request) {
        long before = invalidations.get();
        Loaded loaded = request.get();
        lock.lock();
        try {
            if (invalidations.get() == before) {
                if (loaded.closed()) {
                    markClosed(database, loaded.database().version());
                } else {
                    open.put(database, loaded.database());
                    closed.remove(database);
                }
            }
        } finally {
            lock.unlock();
        }
        return loaded.database();
    }

    /** Removes an open database whose version the config servers have not confirmed. */
    void evict(String database) {
        open.remove(database);
    }

    /** Closes a database that is about to get another primary shard. */
    void close(String database, BsonDocument version) {
        invalidate(() -> markClosed(database, version));
    }

    /** Forgets a database that was dropped or has moved. Requests that were admitted earlier can then create no collection in it. */
    void forget(String database) {
        invalidate(() -> {
            open.remove(database);
            closed.remove(database);
        });
    }

    void clear() {
        invalidate(() -> {
            open.clear();
            closed.clear();
        });
    }

    private void markClosed(String database, BsonDocument version) {
        closed.put(database, version);
        open.remove(database);
    }

    private void invalidate(Runnable change) {
        lock.lock();
        try {
            invalidations.incrementAndGet();
            change.run();
        } finally {
            lock.unlock();
        }
    }
}
