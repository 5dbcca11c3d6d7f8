package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
import io.ostraka.router.write.ConflictBackoff;
import io.ostraka.router.write.CrossShardStatement;
import io.ostraka.router.write.Picker;
import io.ostraka.router.write.ShardWriteReply;
import io.ostraka.router.write.UpsertDocuments;
import io.ostraka.router.write.WriteTargets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * {@code findAndModify} on a cluster: on the shard the query names, or where a document was picked for it, the first in
 * the sort's order of all shards. A document that is gone by then is picked anew.
 */
final class FindAndModifyOnCluster extends DeclaredCommand<FindAndModifyRequest> {

    private final ClusterServices services;
    private final ConfigPassage config;
    private final Picker picker;

    FindAndModifyOnCluster(ClusterServices services) {
        super(CrudSpecs.FIND_AND_MODIFY);
        this.services = services;
        this.config = new ConfigPassage(services);
        this.picker = new Picker(services);
    }

    @Override
    public RawDocument run(FindAndModifyRequest request, Operation operation) {
        if (ConfigPassage.concerns(request.database())) {
            ConfigWrites.checkModify(request.database(), request.collection());
            // A session record would show the password hashes to every reader of the config database.
            return request.collection().equals("system.users")
                    ? config.run(operation, false)
                    : config.modify(operation);
        }
        Namespace namespace = new Namespace(request.database(), request.collection());
        Filter filter =
                FilterParser.parseQuery(request.query(), Variables.of(request.let(), services.context(operation)));
        return services.retry().run(namespace, operation, routing -> {
            Routing located = request.upsert() ? services.cache().orCreated(routing, operation) : routing;
            CrossShardStatement statement = new CrossShardStatement(services, namespace);
            try (ConflictBackoff backoff = new ConflictBackoff(services, namespace, operation)) {
                while (true) {
                    Optional<RawDocument> reply = modify(request, filter, located, backoff, statement, operation);
                    if (reply.isPresent()) {
                        return reply.get();
                    }
                    backoff.pause();
                }
            }
        });
    }

    /** Returns empty after a conflict with a concurrent write. */
    private Optional<RawDocument> modify(
            FindAndModifyRequest request,
            Filter filter,
            Routing routing,
            ConflictBackoff backoff,
            CrossShardStatement statement,
            Operation operation) {
        if (routing.isNowhere()) {
            return Optional.of(nothing(request));
        }
        Optional<ShardId> owner = owner(request, filter, routing, operation);
        if (owner.isPresent()) {
            return send(toShard(Forward.of(operation), routing, owner.get(), operation), statement, operation);
        }
        Target target = Targeter.of(routing, filter, request.collation());
        backoff.beforePick(filter);
        Picker.Query query =
                new Picker.Query(request.query(), filter, request.sort(), request.collation(), request.hint());
        Picker.Pick pick = picker.pick(
                routing,
                target.shards(),
                request.upsert()
                        ? Optional.of(() -> upsert(request, routing, operation).shard())
                        : Optional.empty(),
                query,
                0,
                operation);
        if (pick.found().isEmpty()) {
            return request.upsert()
                    ? send(pick.fence(upsert(request, routing, operation)), statement, operation)
                    : Optional.of(nothing(request));
        }
        Picker.Found found = pick.found().get();
        RawBuilder narrowed = Forward.without(operation.request(), Set.of("query", "sort", "upsert"))
                .put("query", found.filter(request.query()));
        return send(pick.fence(toShard(narrowed, routing, found.shard(), operation)), statement, operation)
                .filter(reply -> ShardWriteReply.parse(reply).matched() > 0 || operation.isInTransaction());
    }

    /** The one shard that can do it all. */
    private Optional<ShardId> owner(FindAndModifyRequest request, Filter filter, Routing routing, Operation operation) {
        if (routing.table().isEmpty()) {
            return Optional.of(routing.primary());
        }
        Optional<ShardId> owner = byShardKey(
                routing,
                operation,
                () -> Targeter.ownerByEquality(routing.table().get(), filter));
        if (owner.isPresent() && routing.collation(request.collation()).isSimple()) {
            return owner;
        }
        Target target = services.gather().broadcasts().target(routing, filter, request.collation(), operation);
        return target.isSingle() && !request.upsert() ? Optional.of(target.single()) : Optional.empty();
    }

    /** Its shard makes the same document, as its query then names the {@code _id}. */
    private ShardRequest upsert(FindAndModifyRequest request, Routing routing, Operation operation) {
        RawDocument document = new UpsertDocuments(services, request.let(), operation)
                .of(
                        request.query(),
                        request.update().orElseThrow(),
                        request.arrayFilters(),
                        Optional.empty(),
                        routing.collation(request.collation()));
        RoutingTable table = routing.table().orElseThrow();
        RawDocument id = new RawBuilder().element(document.find("_id")).build();
        RawBuilder command = Forward.without(operation.request(), Set.of("query"))
                .openDocument("query")
                .openArray("$and")
                .put("0", request.query())
                .put("1", id)
                .close()
                .close();
        ShardId owner =
                byShardKey(routing, operation, () -> table.ownerOf(table.key().keyOf(document)));
        return toShard(command, routing, owner, operation);
    }

    /** Targets by the cached shard key, and reports stale routing if a former key rejects the request. */
    private <T> T byShardKey(Routing routing, Operation operation, Supplier<T> targeting) {
        try {
            return targeting.get();
        } catch (CommandException error) {
            throw services.cache().staleKeyError(routing, operation).orElse(error);
        }
    }

    private static ShardRequest toShard(RawBuilder command, Routing routing, ShardId shard, Operation operation) {
        routing.addVersions(command, shard);
        WriteTargets.addSession(command, operation);
        boolean numbered = operation.options().txnNumber().isPresent();
        return new ShardRequest(shard, command.build(), Map.of(), numbered);
    }

    private Optional<RawDocument> send(ShardRequest request, CrossShardStatement statement, Operation operation) {
        operation.proposes();
        ShardAnswer answer = services.gather()
                .ask(operation.database(), List.of(request), operation)
                .getFirst();
        if (answer instanceof ShardAnswer.Failed failed) {
            CommandException error = failed.error();
            boolean needsTransaction = error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD;
            // A retryable write may have been sent before, and stays repeatable anyway.
            if (operation.options().txnNumber().isEmpty()
                    && (needsTransaction
                            || StaleRetry.isStale(error)
                            || error.labels().contains(CommandException.REPEATABLE_LABEL))) {
                operation.writes().markRejected();
            }
            if (needsTransaction) {
                return statement.runInTransaction(request, operation);
            }
        }
        statement.complete(ShardWriteReply.parse(answer.replyOrThrow()), operation);
        return Optional.of(Forward.reply(answer.replyOrThrow()));
    }

    private static RawDocument nothing(FindAndModifyRequest request) {
        RawBuilder last = new RawBuilder().put("n", 0);
        if (!request.remove()) {
            last.put("updatedExisting", false);
        }
        return new RawBuilder()
                .put("lastErrorObject", last.build())
                .put("value", org.bson.BsonNull.VALUE)
                .build();
    }
}
