package io.ostraka.router.cluster;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes and releases {@code fsyncLock} on the primaries of all shards and of the config servers. Thread-safe. */
@NullMarked
final class ClusterFsyncLock {
    static final String TIMEOUT_FIELD = "fsyncLockAcquisitionTimeoutMillis";
    static final long DEFAULT_TIMEOUT_MILLIS = 90_000;

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFsyncLock.class);
    private static final RawDocument UNLOCK = RawDocument.of(new BsonDocument("fsyncUnlock", new BsonInt32(1)));

    private record Attempt(ReplicaSetClient set, CompletableFuture<BsonDocument> reply) {}

    private final ClusterServices services;

    ClusterFsyncLock(ClusterServices services) {
        this.services = services;
    }

    /** Returns the replies by shard. A failure releases all locks, also those that are granted later. */
    BsonDocument lock(long timeoutMillis, Operation operation) {
        Map<ShardId, Attempt> attempts = new LinkedHashMap<>();
        try {
            for (ShardId shard : services.shards().all(operation)) {
                if (!shard.equals(ShardId.CONFIG)) {
                    attempts.put(shard, startLock(shard, timeoutMillis, operation));
                }
            }
            BsonDocument replies = new BsonDocument();
            attempts.forEach((shard, attempt) -> replies.append(shard.name(), operation.await(attempt.reply())));
            Attempt config = startLock(ShardId.CONFIG, timeoutMillis, operation);
            attempts.put(ShardId.CONFIG, config);
            return replies.append(ShardId.CONFIG.name(), operation.await(config.reply()));
        } catch (RuntimeException e) {
            attempts.forEach((shard, attempt) -> {
                var _ = attempt.reply().thenRun(() -> rollBack(shard, attempt.set(), operation));
            });
            throw e;
        }
    }

    private Attempt startLock(ShardId shard, long timeoutMillis, Operation operation) {
        operation.checkAlive();
        ReplicaSetClient set = services.shards().get(shard, operation);
        long millisLeft = TimeUnit.NANOSECONDS.toMillis(operation.deadline().nanosLeft()) + 1;
        RawDocument command = RawDocument.of(new BsonDocument("fsync", new BsonInt32(1))
                .append("lock", BsonBoolean.TRUE)
                .append(TIMEOUT_FIELD, new BsonInt64(Math.min(timeoutMillis, millisLeft))));
        BsonDocument reply = new BsonDocument();
        CompletableFuture<Void> locked = services.threads()
                .begin(() ->
                        reply.putAll(set.run("admin", command, Map.of(), RetryPolicy.AT_MOST_ONCE, detached(operation))
                                .toBson()));
        return new Attempt(set, locked.thenApply(_ -> reply));
    }

    private void rollBack(ShardId shard, ReplicaSetClient set, Operation operation) {
        try {
            var _ = unlockFirst(set, primaryLast(set).reversed(), detached(operation));
        } catch (CommandException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_033,
                    "{shard} stays locked until fsyncUnlock: {reason}",
                    shard.name(),
                    e.getMessage());
        }
    }

    /** Releases one lock of each replica set, and returns the replies by shard. Throws only after trying all of them. */
    BsonDocument unlock(Operation operation) {
        List<ShardId> shards;
        try {
            shards = services.shards().all(operation);
        } catch (CommandException e) {
            var _ = unlock(services.shards().cached(), operation);
            throw e;
        }
        return unlock(shards, operation);
    }

    private BsonDocument unlock(List<ShardId> shards, Operation operation) {
        List<Callable<BsonDocument>> tasks = new ArrayList<>();
        for (ShardId shard : Stream.concat(shards.stream(), Stream.of(ShardId.CONFIG))
                .distinct()
                .toList()) {
            tasks.add(() -> {
                Operation own = detached(operation);
                ReplicaSetClient set = services.shards().get(shard, own);
                set.discover(own);
                // A former primary holds the oldest lock.
                return new BsonDocument(shard.name(), unlockFirst(set, primaryLast(set), own));
            });
        }
        BsonDocument replies = new BsonDocument();
        services.threads().all(tasks).forEach(replies::putAll);
        return replies;
    }

    private static List<String> primaryLast(ReplicaSetClient set) {
        return set.hosts().stream()
                .sorted(Comparator.comparing(set.primary()::equals))
                .toList();
    }

    private static BsonDocument unlockFirst(ReplicaSetClient set, List<String> hosts, Operation operation) {
        CommandException failure =
                ErrorCode.ILLEGAL_OPERATION.because("fsyncUnlock called when not locked: replica set %s", set.name());
        for (String host : hosts) {
            try {
                // With one host, this policy makes a single attempt.
                return set.only(host)
                        .run("admin", UNLOCK, Map.of(), RetryPolicy.INTERNAL, operation)
                        .toBson();
            } catch (CommandException e) {
                if (e.code() != ErrorCode.ILLEGAL_OPERATION && e.code() != ErrorCode.NOT_WRITABLE_PRIMARY) {
                    failure = ErrorCode.HOST_UNREACHABLE.because(
                            "fsyncUnlock failed on %s, which may still be locked: %s",
                            host, String.valueOf(e.getMessage()));
                }
            }
        }
        throw failure;
    }

    /** Returns an operation that outlives its client, because a canceled request leaves a lock's state unknown. */
    private Operation detached(Operation operation) {
        return operation
                .task(operation.command(), Deadline.never(services.clock()))
                .cancellable();
    }
}
