package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_CANNOT_BE_SHARDED;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.request.catalog.RenameRequest;
import io.ostraka.command.request.cluster.ShardWriteRequests.CreateLikeRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.output.OutCollection;
import io.ostraka.query.output.OutputDestination;
import io.ostraka.query.output.OutputWriter;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.stage.Stage;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.write.RoutedWrites;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Routes the output of {@code $out} and {@code $merge} to the shards. {@code $out} needs an unsharded target. */
@NullMarked
final class OutputOnCluster implements OutputDestination {

    private final ClusterServices services;
    private final CollectionCommands collections;
    private final IndexCommands indexes;
    private final MovedTarget moved;
    private final RoutedWrites writes;

    OutputOnCluster(
            ClusterServices services, CollectionCommands collections, IndexCommands indexes, RoutedWrites writes) {
        this.writes = writes;
        this.services = services;
        this.collections = collections;
        this.indexes = indexes;
        this.moved = new MovedTarget(services, collections, indexes);
    }

    /** Writes all documents. {@code database} is the target's default database. */
    void write(Stage stage, String database, boolean bypassValidation, DocumentStream documents, Operation operation) {
        new OutputWriter(this, services.ids(), bypassValidation, operation)
                .write(stage, database, documents, services.context(operation));
    }

    @Override
    public void discard(Namespace temporary) {
        var _ = collections.drop(temporary, cleanUp(temporary));
    }

    @Override
    public void withTemporary(Namespace temporary, Runnable work) {
        new TemporaryCollectionLease(services, temporary).hold(work);
    }

    private Operation cleanUp(Namespace temporary) {
        RawDocument body = new RawBuilder().put("drop", temporary.collection()).build();
        return new Operation(
                0,
                Client.INTERNAL,
                "drop",
                body,
                Operation.Options.of(temporary.database()),
                Deadline.in(services.clock(), OutCollection.CLEAN_UP_MILLIS),
                services.clock().nanos());
    }

    static Operation part(String name, String database, RawDocument body, Operation operation) {
        return operation.part(name, body, operation.options().ofWrite(database));
    }

    @Override
    public Optional<BsonDocument> options(Namespace namespace, Operation operation) {
        return services.retry()
                .runOnLatest(
                        namespace,
                        operation,
                        routing -> routing.isNowhere() ? Optional.empty() : moved.options(routing, operation));
    }

    @Override
    public void create(Operation command) {
        var _ = collections.create(
                CreateRequest.parse(new Fields("create", command.database(), command.request(), Map.of())), command);
    }

    @Override
    public void createLike(Namespace temporary, Namespace target, Operation operation) {
        var _ = services.retry().runOnLatest(target, operation, found -> {
            Routing routing = services.cache().orCreated(found, operation);
            if (routing.isSharded()) {
                throw NAMESPACE_CANNOT_BE_SHARDED.because(
                        "namespace '%s' is sharded: $out can only write an unsharded collection; use $merge", target);
            }
            if (routing.table().isPresent()) {
                moved.createLike(temporary, routing, operation);
                return RawDocument.EMPTY;
            }
            RawBuilder order = new CreateLikeRequest(temporary, target).toBuilder();
            return services.gather()
                    .replies(
                            target.database(),
                            List.of(ShardRequest.order(
                                    routing.primary(),
                                    routing.addVersions(order, routing.primary())
                                            .build())),
                            operation)
                    .getFirst();
        });
    }

    @Override
    public void replace(Namespace temporary, Namespace target, Operation operation) {
        BsonDocument body = new BsonDocument("renameCollection", new org.bson.BsonString(temporary.toString()))
                .append("to", new org.bson.BsonString(target.toString()))
                .append("dropTarget", BsonBoolean.TRUE);
        RawDocument raw = RawDocument.of(body);
        RenameRequest request = RenameRequest.parse(new Fields("renameCollection", "admin", raw, Map.of()));
        var _ = collections.rename(request, part("renameCollection", "admin", raw, operation));
    }

    @Override
    public RawDocument insert(Namespace target, List<RawDocument> documents, Operation command) {
        Fields fields = new Fields("insert", target.database(), command.request(), Map.of("documents", documents));
        return writes.insert(InsertRequest.parse(fields), false, command);
    }

    @Override
    public RawDocument update(Namespace target, List<RawDocument> statements, Operation command) {
        Fields fields = new Fields("update", target.database(), command.request(), Map.of("updates", statements));
        return writes.merge(UpdateRequest.parse(fields), command);
    }

    @Override
    public List<FieldPath> shardKey(Namespace target, Operation operation) {
        return services.retry()
                .runOnLatest(
                        target,
                        operation,
                        routing -> routing.isSharded()
                                ? routing.table().orElseThrow().key().fields().stream()
                                        .map(FieldPath::of)
                                        .toList()
                                : List.of());
    }

    @Override
    public boolean hasUniqueIndex(Namespace target, Set<FieldPath> fields, Operation operation) {
        return services.retry().run(target, operation, routing -> isUnique(routing, fields, operation));
    }

    private boolean isUnique(Routing routing, Set<FieldPath> wanted, Operation operation) {
        List<BsonDocument> all;
        try {
            all = routing.isNowhere() ? List.of() : indexes.indexes(routing, operation);
        } catch (CommandException e) {
            if (e.code() != NAMESPACE_NOT_FOUND) {
                throw e;
            }
            all = List.of();
        }
        return all.stream().anyMatch(index -> {
            Set<FieldPath> fields = new HashSet<>();
            index.getDocument("key").keySet().forEach(name -> fields.add(FieldPath.of(name)));
            return index.getBoolean("unique", BsonBoolean.FALSE).getValue()
                    && !index.containsKey("partialFilterExpression")
                    && fields.equals(wanted);
        });
    }
}
