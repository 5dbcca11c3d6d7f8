package io.ostraka.router.write;

import io.ostraka.command.request.write.BulkWriteCombiner;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.plan.RouterQuery;
import io.ostraka.router.routing.Routing;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Runs the write commands on the shards' collections. Assembles the writer for each command. Thread-safe. */
@NullMarked
public final class RoutedWrites {
    private final ClusterServices services;
    private final Picker picker;

    public RoutedWrites(ClusterServices services) {
        this.services = services;
        this.picker = new Picker(services.gather(), services.executor());
    }

    public RawDocument insert(InsertRequest request, boolean ordered, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        return new BatchWriter(services, namespace, statements(request, operation), ordered, false, operation).run();
    }

    public RawDocument update(UpdateRequest request, Operation operation) {
        return updater(request, operation).run();
    }

    /** Runs the updates of a {@code $merge}, whose order matters only for the same document. */
    public RawDocument merge(UpdateRequest request, Operation operation) {
        return updater(request, operation).runShardsInParallel();
    }

    private BatchWriter updater(UpdateRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        return new BatchWriter(services, namespace, statements(request, operation), request.ordered(), true, operation);
    }

    public RawDocument delete(DeleteRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        return new BatchWriter(services, namespace, statements(request, operation), request.ordered(), false, operation)
                .run();
    }

    /** Returns the combiner for the operations of a {@code bulkWrite}. */
    public BulkWriteCombiner combiner() {
        return new MixedRuns(services, (kind, fields, operation) -> switch (kind) {
            case INSERT -> statements(InsertRequest.parse(fields), operation);
            case UPDATE -> statements(UpdateRequest.parse(fields), operation);
            case DELETE -> statements(DeleteRequest.parse(fields), operation);
        });
    }

    private Statements statements(InsertRequest request, Operation operation) {
        return new InsertStatements(request, services.ids(), operation.options());
    }

    private Statements statements(UpdateRequest request, Operation operation) {
        return new UpdateStatements(
                request.statements(), parser(request.let(), operation), router(operation), services.ids());
    }

    private Statements statements(DeleteRequest request, Operation operation) {
        return new DeleteStatements(request.statements(), parser(request.let(), operation), router(operation));
    }

    /** Replies to an update with a write error for each statement that would have run. */
    public RawDocument reject(UpdateRequest request, CommandException error, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        Statements statements =
                new RejectedStatements("updates", request.statements().size(), error);
        return new BatchWriter(services, namespace, statements, request.ordered(), true, operation).run();
    }

    /** Replies to a delete with a write error for each statement that would have run. */
    public RawDocument reject(DeleteRequest request, CommandException error, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        Statements statements =
                new RejectedStatements("deletes", request.statements().size(), error);
        return new BatchWriter(services, namespace, statements, request.ordered(), false, operation).run();
    }

    /** Returns the shard's reply, or empty if nothing matched and no shard was asked to write. */
    public Optional<RawDocument> findAndModify(FindAndModifyRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        FilteredWrite write = write(request, operation.request(), operation);
        var _ = write.filter(); // An invalid filter must not create the database.
        try (ConflictBackoff backoff = new ConflictBackoff(services, namespace, operation)) {
            return services.retry().run(namespace, operation, found -> {
                Routing routing = request.upsert() ? services.cache().orCreated(found, operation) : found;
                return new FindAndModifyWriter(
                                write,
                                router(operation),
                                new CrossShardStatement(services, namespace),
                                backoff,
                                services.gather(),
                                services.cache(),
                                operation)
                        .run(routing);
            });
        }
    }

    /** Returns what the planner receives for the first statement of an update. */
    public RouterQuery.Write firstQuery(UpdateRequest request, Operation operation) {
        return FilteredWrite.of(
                        request.statements().getFirst(), parser(request.let(), operation), services.ids()::documentId)
                .query();
    }

    /** Returns what the planner receives for the first statement of a delete. */
    public RouterQuery.Write firstQuery(DeleteRequest request, Operation operation) {
        return FilteredWrite.of(request.statements().getFirst(), parser(request.let(), operation))
                .query();
    }

    /** Returns what the planner receives for a {@code findAndModify}. */
    public RouterQuery.Write query(FindAndModifyRequest request, RawDocument command, Operation operation) {
        return write(request, command, operation).query();
    }

    private FilteredWrite write(FindAndModifyRequest request, RawDocument command, Operation operation) {
        return FilteredWrite.of(request, command, parser(request.let(), operation), services.ids()::documentId);
    }

    private StatementParser parser(Optional<RawDocument> let, Operation operation) {
        return new StatementParser(let, services.context(operation));
    }

    private StatementRouter router(Operation operation) {
        return new StatementRouter(
                services.executor(),
                picker,
                new IdPicker(services.gather(), services.executor(), operation),
                operation);
    }
}
