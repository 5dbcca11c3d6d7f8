package io.ostraka.sharding.shard;

import io.ostraka.command.admin.RefreshCounters;
import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.sharding.placement.LocalPlacements;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Fetches collections' routing from the config servers, passes it to {@link LocalPlacements}, and caches it. The refreshes of one
 * name run one at a time, so an older reply is never applied after a newer one. Thread-safe.
 */
@NullMarked
public final class PlacementRefresher {
    private static final Duration LOCK_POLL_INTERVAL = Duration.ofMillis(5);
    private static final int LOCK_STRIPES = 256;

    private final LocalPlacements placements;
    private final ConfigLink config;
    private final Clock clock;
    private final RefreshCounters counters;
    private volatile long clusterChunkBytes;
    private final Map<Namespace, RoutingReply> known = new ConcurrentHashMap<>();
    private final Set<Namespace> recentlyRefreshed = ConcurrentHashMap.newKeySet();
    private final Set<Namespace> changed = ConcurrentHashMap.newKeySet();
    private final SharedCall<Namespace, RoutingReply> requested = new SharedCall<>();
    private final List<ReentrantLock> locks =
            Stream.generate(ReentrantLock::new).limit(LOCK_STRIPES).toList();

    public PlacementRefresher(LocalPlacements placements, ConfigLink config, Clock clock, RefreshCounters counters) {
        this.placements = placements;
        this.config = config;
        this.clock = clock;
        this.counters = counters;
    }

    /** Returns the result of a name's last refresh. */
    public Optional<RoutingReply> known(Namespace namespace) {
        return Optional.ofNullable(known.get(namespace));
    }

    /** Returns the cluster's chunk size, or 0 before the first refresh of a tracked collection. */
    public long clusterChunkBytes() {
        return clusterChunkBytes;
    }

    public int knownCollections() {
        return known.size();
    }

    /** Removes a collection that was dropped or renamed from the cache. */
    public void forget(Namespace namespace) {
        known.remove(namespace);
        changed.add(namespace);
    }

    /** Removes the names that have no collection on this shard, and were not refreshed since the previous call. */
    public void forgetAbsent(Catalog catalog) {
        for (Namespace namespace : known.keySet()) {
            ReentrantLock lock = lockOf(namespace);
            if (lock.tryLock()) {
                try {
                    if (!recentlyRefreshed.contains(namespace)
                            && catalog.find(namespace).isEmpty()) {
                        forget(namespace);
                    }
                } finally {
                    lock.unlock();
                }
            }
        }
        recentlyRefreshed.clear();
    }

    private ReentrantLock lockOf(Namespace namespace) {
        return locks.get(Math.floorMod(namespace.hashCode(), LOCK_STRIPES));
    }

    /** Moves to {@code target} the collections that were refreshed or forgotten since the last call. */
    void drainChanged(Set<Namespace> target) {
        for (Iterator<Namespace> names = changed.iterator(); names.hasNext(); ) {
            target.add(names.next());
            names.remove();
        }
    }

    /** Refreshes the placement for a routed request. Concurrent requests share a refresh. */
    void refreshForRequest(Namespace namespace, Operation operation) {
        Function<Operation, RoutingReply> refresh = loading -> refresh(namespace, loading);
        var _ = operation.isInTransaction()
                ? requested.run(
                        namespace,
                        operation,
                        Timeouts.TRANSACTION_LOCK.nanos(),
                        () -> transactionTimeout(namespace),
                        refresh)
                : requested.run(namespace, operation, refresh);
    }

    /** Adopts the config servers' current placement, and with it every migration or resharding that they have committed. */
    public RoutingReply refresh(Namespace namespace, Operation operation) {
        return refresh(namespace, Optional.empty(), operation);
    }

    /** Refreshes the placement, and releases the block of a DDL operation. */
    RoutingReply refreshAndRelease(Namespace namespace, Operation operation) {
        return refreshAndRelease(namespace, () -> {}, operation);
    }

    /** Refreshes and releases, unless {@code precondition} throws. It runs while no new block can be set. */
    RoutingReply refreshAndRelease(Namespace namespace, Runnable precondition, Operation operation) {
        return refresh(namespace, Optional.of(precondition), operation);
    }

    private RoutingReply refresh(Namespace namespace, Optional<Runnable> endsDdl, Operation operation) {
        ReentrantLock lock = lockOf(namespace);
        acquire(lock, namespace, operation);
        try {
            RoutingReply routing = fetch(namespace, operation);
            // Cached before a resharding drops the collection, so that a stale router is redirected and finds no empty
            // one.
            Runnable cache = () -> known.put(namespace, routing);
            placements.refresh(namespace, routing, endsDdl, cache, operation);
            cache.run();
            recentlyRefreshed.add(namespace);
            changed.add(namespace);
            return routing;
        } finally {
            lock.unlock();
        }
    }

    private RoutingReply fetch(Namespace namespace, Operation operation) {
        Optional<RoutingTable> previous = known(namespace).flatMap(RoutingReply::table);
        RoutingReply routing = counters.measure(
                previous.isPresent(), () -> config.routing(namespace, previous, Optional.empty(), operation));
        routing.clusterChunkBytes().ifPresent(bytes -> clusterChunkBytes = bytes);
        return routing;
    }

    private void acquire(ReentrantLock lock, Namespace namespace, Operation operation) {
        if (!operation.isInTransaction()) {
            operation.awaitLock(lock, Timeouts.PLACEMENT.nanos());
            return;
        }
        // Polls, because a timed tryLock ignores a simulated clock.
        long start = clock.nanos();
        while (!lock.tryLock()) {
            if (clock.nanos() - start > Timeouts.TRANSACTION_LOCK.nanos()) {
                throw transactionTimeout(namespace);
            }
            operation.sleep(LOCK_POLL_INTERVAL);
        }
    }

    private static CommandException transactionTimeout(Namespace namespace) {
        return ErrorCode.LOCK_TIMEOUT.because(
                "Timed out waiting for a metadata refresh of %s. Retry the transaction.", namespace);
    }
}
