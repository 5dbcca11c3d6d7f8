package io.ostraka.router.write;

import io.ostraka.command.transaction.HeldInserts;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.ScatterGather;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.plan.RouterPlan;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one {@code findAndModify} under one version of the routing. It is routed like an update or delete of one document:
 *
 * <ol>
 *   <li>If the filter selects one shard, that shard runs the command unchanged. On a sharded collection, an upsert
 *       takes this path only with an equality on the full shard key and the simple collation.
 *   <li>Otherwise the router finds the first match, and sends the command to its shard with the match's {@code _id}. If the
 *       document no longer matches by then, the router starts again.
 *   <li>If nothing matches, an upsert goes to the shard that owns its new document. A retryable upsert goes only to a
 *       shard that its filter selects, which hands the document to its owner if necessary.
 * </ol>
 *
 * <p>A write that moves the document or changes a global index needs a transaction. Outside one, the shard rejects it and
 * the router repeats it in an internal transaction. {@link CrossShardStatement} then writes to the other shards.
 */
@NullMarked
final class FindAndModifyWriter {
    private final FilteredWrite write;
    private final StatementRouter router;
    private final CrossShardStatement crossShard;
    private final ConflictBackoff backoff;
    private final ScatterGather gather;
    private final RoutingCache cache;
    private final Operation operation;
    private final UpsertedIds upsertedIds;

    FindAndModifyWriter(
            FilteredWrite write,
            StatementRouter router,
            CrossShardStatement crossShard,
            ConflictBackoff backoff,
            ScatterGather gather,
            RoutingCache cache,
            Operation operation) {
        this.write = write;
        this.router = router;
        this.crossShard = crossShard;
        this.backoff = backoff;
        this.gather = gather;
        this.cache = cache;
        this.operation = operation;
        upsertedIds = new UpsertedIds(gather, _ -> Optional.of(write), operation);
    }

    /**
     * Returns the shard's reply, or empty if nothing matched and no shard was asked to write.
     *
     * @throws CommandException StaleConfig if nothing was written because the routing is outdated
     */
    Optional<RawDocument> run(Routing routing) {
        while (true) {
            Route route = route(routing);
            if (route instanceof Route.Nothing) {
                return Optional.empty();
            }
            Optional<RawDocument> reply = switch (route) {
                case Route.One(var shard, var command) -> send(request(command, routing, shard), routing);
                case Route.Picked(var shard, var command, var pick) ->
                    send(pick.fence(request(command, routing, shard)), routing).filter(this::isFinal);
                default -> throw new IllegalStateException("A write of one document was routed to several shards");
            };
            if (reply.isPresent()) {
                return reply;
            }
            backoff.pause();
        }
    }

    private Route route(Routing routing) {
        try {
            RouterPlan plan = router.plan(write, routing);
            if (plan instanceof RouterPlan.LocateThenWrite) {
                backoff.beforePick(write.filter());
            }
            return router.route(write, 0, plan);
        } catch (CommandException error) {
            throw StatementRouter.mayBeDueToFormerKey(error)
                    ? cache.staleKeyError(routing, operation).orElse(error)
                    : error;
        }
    }

    /**
     * A miss means that a concurrent write changed the located document. A transaction would only locate it again. An
     * upsert never misses, because its new document counts as matched.
     */
    private boolean isFinal(RawDocument reply) {
        return ShardWriteReply.parse(reply).matched() > 0 || operation.isInTransaction();
    }

    private ShardRequest request(RawDocument command, Routing routing, ShardId shard) {
        return ShardBatch.request(Forward.without(command, Set.of()), Map.of(), List.of(0), routing, shard, operation);
    }

    /** Returns empty if the internal transaction lost a conflict, so that nothing was written. */
    private Optional<RawDocument> send(ShardRequest request, Routing routing) {
        ShardAnswer answer = gather.write(
                        operation.database(), List.of(upsertedIds.hold(request, List.of(0), routing)), operation)
                .getFirst();
        if (answer instanceof ShardAnswer.Failed failed && HeldInserts.isCauseOf(failed.error())) {
            upsertedIds.checkBeforeInsert(0, new TreeSet<>(Set.of(0)), routing);
            return send(request, routing);
        }
        if (answer instanceof ShardAnswer.Failed failed
                && failed.error().code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD) {
            return crossShard.runInTransaction(request, operation);
        }
        crossShard.complete(ShardWriteReply.parse(answer.replyOrThrow()), operation);
        if (operation.isInTransaction()
                && answer.replyOrThrow().find("lastErrorObject").document().find("upserted") != null) {
            upsertedIds.checkAfterInsert(List.of(0), routing).ifPresent(duplicate -> {
                throw duplicate.error();
            });
        }
        return Optional.of(Forward.reply(answer.replyOrThrow()));
    }
}
