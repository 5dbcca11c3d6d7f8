package io.ostraka.router.gather;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.RetainedErrors;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Waits;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.remote.Shards;
import io.ostraka.wire.client.StartedCommand;
import io.ostraka.wire.replicaset.ReadRouting;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;

/** Runs one request on its shard. Single-use, by one thread at a time. */
@NullMarked
final class ShardCall implements Callable<ShardAnswer>, AutoCloseable {
    private record Started(ReplicaSetClient shard, StartedCommand command) {}

    private final Shards shards;
    private final ReadRouting readRouting;
    private final String database;
    private final ShardRequest request;
    private final Operation operation;
    private Optional<Started> started = Optional.empty();

    ShardCall(Shards shards, ReadRouting readRouting, String database, ShardRequest request, Operation operation) {
        this.shards = shards;
        this.readRouting = readRouting;
        this.database = database;
        this.request = request;
        this.operation = operation;
        // Writes and transactions record their own effects.
        if (!request.repeatable()
                && !operation.hasProposed()
                && operation.options().txnNumber().isEmpty()) {
            operation.writes().markUnrepeatable();
        }
    }

    /** Sends the request now if that cannot block, and returns whether it was sent. Otherwise {@link #call} sends it. */
    boolean start() {
        try {
            started = shards.ifCached(request.shard())
                    .filter(_ -> request.sequences().isEmpty())
                    .flatMap(shard -> shard.start(database, request.command(), operation)
                            .map(command -> new Started(shard, command)));
            return started.isPresent();
        } catch (CommandException reportedByCall) {
            return false;
        }
    }

    /** Returns whether a started request gets a successful reply within a timeout. */
    boolean succeedsWithin(long nanos) {
        return started.isPresent() && started.get().command().succeedsWithin(nanos);
    }

    @Override
    public ShardAnswer call() {
        try {
            return operation
                    .waits()
                    .during(
                            Waits.Kind.SHARD,
                            request.shard().name(),
                            () -> started.isPresent() ? finish(started.get()) : run(shard()));
        } catch (CommandException failed) {
            if (failed.code() == ErrorCode.HOST_UNREACHABLE) {
                shards.markUnreachable(request.shard());
            }
            return new ShardAnswer.Failed(request.shard(), failed);
        }
    }

    /** A removed shard cannot report that a versioned request is stale, so the router does. */
    private ReplicaSetClient shard() {
        try {
            return shards.get(request.shard(), operation);
        } catch (CommandException error) {
            if (error.code() == ErrorCode.SHARD_NOT_FOUND
                    && (request.command().find("shardVersion") != null
                            || request.command().find("databaseVersion") != null)) {
                throw ErrorCode.STALE_CONFIG.because(
                        "The routing information names shard '%s', which has been removed", request.shard());
            }
            throw error;
        }
    }

    private ShardAnswer finish(Started sent) {
        boolean idempotent = request.read() || request.repeatable();
        return fromPrimary(sent.shard().finish(sent.command(), database, request.command(), idempotent, operation));
    }

    private ShardAnswer run(ReplicaSetClient shard) {
        if (!request.read()) {
            return fromPrimary(shard.runOnPrimary(
                    database, request.command(), request.sequences(), request.repeatable(), operation));
        }
        MemberReply read = shard.read(
                database,
                request.command(),
                request.sequences(),
                readRouting,
                isConfigMetadata() ? operation.onPrimary() : operation);
        return new ShardAnswer.Done(request.shard(), read);
    }

    /** A read preference describes the shards' members. The config servers may have none of its tags. */
    private boolean isConfigMetadata() {
        return request.shard().equals(Shards.CATALOG)
                || (request.shard().equals(ShardId.CONFIG)
                        && !ReadTimes.readsPrimary(operation)
                        && !shards.known(operation).contains(ShardId.CONFIG));
    }

    private ShardAnswer fromPrimary(MemberReply sent) {
        RawDocument limited = RetainedErrors.limitReply(sent.reply(), operation.memory());
        return new ShardAnswer.Done(request.shard(), new MemberReply(sent.host(), true, limited));
    }

    /** Cancels a request that was started but never called. */
    @Override
    public void close() {
        started.ifPresent(sent -> sent.command().close());
    }
}
