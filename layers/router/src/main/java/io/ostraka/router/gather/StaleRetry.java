package io.ostraka.router.gather;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.bson.BsonTimestamp;

/** Runs an operation on what is known of placement, and wholly anew when a shard knows better. */
public final class StaleRetry {
    /** Attempts before the client is told. Each begins with a refresh, so only what lasts for seconds comes this far. */
    public static final int ATTEMPTS = 60;

    private static final long PAUSE_NANOS = 5_000_000;
    private static final long LONGEST_PAUSE_NANOS = 100_000_000;

    private final RoutingCache cache;

    private final ReadTimes times;

    public StaleRetry(RoutingCache cache, ReadTimes times) {
        this.times = times;
        this.cache = cache;
    }

    public static boolean isStale(CommandException error) {
        return isStale(error.code());
    }

    public static boolean isStale(ErrorCode code) {
        return code == ErrorCode.STALE_CONFIG || code == ErrorCode.STALE_DB_VERSION || code == ErrorCode.STALE_EPOCH;
    }

    /**
     * Runs it.
     *
     * @param attempt must have returned nothing to the client when it throws a stale error
     */
    public <T> T run(Namespace namespace, Operation operation, Function<Routing, T> attempt) {
        return run(namespace, SnapshotTime.of(operation), operation, attempt);
    }

    /** Runs an attempt that reads at a time, if one is given. It gets the routing of that time if the current one does not fit. */
    <T> T run(
            Namespace namespace, Optional<BsonTimestamp> snapshot, Operation operation, Function<Routing, T> attempt) {
        Routing routing = cache.get(namespace, operation);
        if (routing.isNowhere()
                && namespace.database().equals(operation.database())
                && CollectionUuid.ofRead(operation).isPresent()) {
            CollectionUuid.checkMissingDatabase(operation, namespace);
        }
        StaleAttempts attempts = new StaleAttempts(operation);
        while (true) {
            if (snapshot.isPresent() && cache.needsPast(routing, snapshot.get())) {
                return runAt(namespace, snapshot.get(), operation, attempt);
            }
            try {
                return attempt.apply(routing);
            } catch (CommandException stale) {
                // The current owner may be a new shard, whose history starts after the snapshot.
                if (snapshot.isPresent()
                        && (stale.code() == ErrorCode.MIGRATION_CONFLICT
                                || stale.code() == ErrorCode.SNAPSHOT_TOO_OLD)) {
                    return runAt(namespace, snapshot.get(), operation, attempt);
                }
                if (!isStale(stale) || !attempts.awaitNext(routing)) {
                    throw stale;
                }
                routing = cache.newerThan(routing, operation);
            }
        }
    }

    /** Refreshes the routing first, for an attempt that decides something before any shard has checked its version. */
    public <T> T runOnLatest(Namespace namespace, Operation operation, Function<Routing, T> attempt) {
        var _ = cache.latest(namespace, operation);
        return run(namespace, operation, attempt);
    }

    private <T> T runAt(Namespace namespace, BsonTimestamp time, Operation operation, Function<Routing, T> attempt) {
        times.checkReadConcern(operation); // The config servers trust the time.
        try {
            return attempt.apply(cache.at(namespace, time, operation));
        } catch (CommandException error) {
            throw isStale(error)
                    ? ErrorCode.MIGRATION_CONFLICT.because(
                            "Collection %s was moved, dropped or renamed after the snapshot was taken. Retry with a new snapshot.",
                            namespace)
                    : error;
        }
    }

    /** A shard may learn of a move a moment before the config servers' answer shows it. */
    static void pause(int tried, Operation operation) {
        if (tried > 2
                && operation.waitFor(new CompletableFuture<>(), Math.min(LONGEST_PAUSE_NANOS, tried * PAUSE_NANOS))) {
            throw new IllegalStateException("nobody completes a pause");
        }
    }
}
