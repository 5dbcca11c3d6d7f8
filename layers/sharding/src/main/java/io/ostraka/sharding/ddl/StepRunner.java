package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.protocol.DdlRequests;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the catalog writes and shard requests of coordinators, retrying transient errors until step-down. Thread-safe. */
@NullMarked
final class StepRunner {
    private static final Logger LOG = LoggerFactory.getLogger(StepRunner.class);

    /** The steps that also go to shards without data, which can be removed meanwhile. */
    private static final Set<String> SKIPPED_ON_REMOVED_SHARD = Set.of(
            DdlRequests.DropCollectionRequest.NAME,
            DdlRequests.DropDatabaseRequest.NAME,
            DdlRequests.RenameCollectionRequest.NAME,
            DdlRequests.RefreshPlacementRequest.NAME);

    /** An internal error that repeats, as a damaged file does, rejects the step. */
    private static final int MAX_INTERNAL_ERRORS = 5;

    private final ShardCaller shards;
    private final Clock clock;
    private final CoordinatorDriver.Limits limits;
    private final Executor threads;
    private final CompletableFuture<Void> closed;

    StepRunner(
            ShardCaller shards,
            Clock clock,
            CoordinatorDriver.Limits limits,
            Executor threads,
            CompletableFuture<Void> closed) {
        this.shards = shards;
        this.clock = clock;
        this.limits = limits;
        this.threads = threads;
        this.closed = closed;
    }

    void persist(Runnable write) {
        Backoff backoff = new Backoff();
        while (true) {
            try {
                write.run();
                return;
            } catch (CommandException e) {
                backoff.orStop(e);
            }
        }
    }

    Event commit(String step, Runnable change) {
        persist(change);
        return new Event.Committed(step);
    }

    Map<ShardId, BsonDocument> call(Map<ShardId, BsonDocument> commands) {
        return call(commands, () -> true);
    }

    /** Sends requests in parallel. Throws a transient error once {@code retries} returns false. */
    Map<ShardId, BsonDocument> call(Map<ShardId, BsonDocument> commands, BooleanSupplier retries) {
        Map<ShardId, CompletableFuture<BsonDocument>> pending = new LinkedHashMap<>();
        commands.forEach((shard, command) -> pending.put(
                shard, CompletableFuture.supplyAsync(() -> callUntilAnswered(shard, command, retries), threads)));
        Map<ShardId, BsonDocument> replies = new LinkedHashMap<>();
        CommandException refused = null;
        for (var entry : pending.entrySet()) {
            try {
                replies.put(entry.getKey(), entry.getValue().join());
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof CommandException refusal)) {
                    throw e;
                }
                // A coordinator may tolerate a removed shard, so any other error takes precedence.
                if (refused == null || refused.code() == ErrorCode.SHARD_NOT_FOUND) {
                    refused = refusal;
                }
            }
        }
        if (refused != null) {
            throw refused;
        }
        return replies;
    }

    private BsonDocument callUntilAnswered(ShardId shard, BsonDocument command, BooleanSupplier retries) {
        Backoff backoff = new Backoff();
        int internalErrors = 0;
        while (true) {
            try {
                // A step can build or scan an index. Heartbeats detect a shard that has failed.
                return shards.call(shard, command, Deadline.never(clock));
            } catch (CommandException e) {
                LOG.debug("{} did not do {}: {}", shard, command.getFirstKey(), e.getMessage());
                if (e.code() == ErrorCode.SHARD_NOT_FOUND && SKIPPED_ON_REMOVED_SHARD.contains(command.getFirstKey())) {
                    return new BsonDocument();
                }
                internalErrors = e.code() == ErrorCode.INTERNAL_ERROR ? internalErrors + 1 : 0;
                if (internalErrors == MAX_INTERNAL_ERRORS || !retries.getAsBoolean()) {
                    throw e;
                }
                if (e.code() == ErrorCode.LOCK_TIMEOUT) {
                    backoff.pause();
                } else {
                    backoff.orStop(e);
                }
            }
        }
    }

    static CommandException steppedDown() {
        return ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                "The config server primary stepped down. The new primary will resume the operation.");
    }

    CompletableFuture<BsonDocument> callOnce(ShardId shard, BsonDocument command) {
        return CompletableFuture.supplyAsync(() -> shards.call(shard, command, Deadline.never(clock)), threads);
    }

    /** Waits for a signal or a timeout. Throws at step-down. */
    void await(CompletableFuture<?> signal, long millis) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        try {
            var _ = clock.await(CompletableFuture.anyOf(closed, signal, ended), TimeUnit.MILLISECONDS.toNanos(millis));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw steppedDown();
        } finally {
            ended.complete(true); // Unlinks the wait from the long-lived futures.
        }
        if (closed.isDone()) {
            throw steppedDown();
        }
    }

    /** Exponential backoff between attempts. */
    final class Backoff {
        private long nextMillis = limits.firstPauseMillis();

        /** Waits after a transient error, and throws any other. */
        void orStop(CommandException error) {
            if (error.code().kind() == ErrorCode.Kind.USER
                    && error.code() != ErrorCode.MAX_TIME_MS_EXPIRED
                    && error.code() != ErrorCode.TEMPORARILY_UNAVAILABLE) {
                throw error;
            }
            pause();
        }

        void pause() {
            await(closed, nextMillis);
            nextMillis = Math.min(limits.lastPauseMillis(), nextMillis * 2);
        }
    }
}
