package io.ostraka.sharding.config.collections;

import static io.ostraka.core.error.ErrorCode.COMMAND_FAILED;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.CatalogRequests.ClusterDropCollectionRequest;
import io.ostraka.command.request.CatalogRequests.ClusterDropDatabaseRequest;
import io.ostraka.command.request.CatalogRequests.ClusterRenameRequest;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.resharding.ReshardingOperations;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.DropCollection;
import io.ostraka.sharding.ddl.DropDatabase;
import io.ostraka.sharding.ddl.RenameCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/**
 * Drops and renames tracked collections, drops databases and sets collection flags.
 *
 * <pre>
 * { _configsvrDropCollection: "db.coll" }                            →  { dropped: bool }   (false: not tracked)
 * { _configsvrDropDatabase: "db" }                                   →  { dropped: "db" }
 * { _configsvrRenameCollection: "db.a", to: "db.b", dropTarget: b }  →  { renamed: bool }   (false: not tracked)
 * { setAllowMigrations: "db.coll", allowMigrations: bool }           →  { }
 * </pre>
 */
public final class CollectionDdlCommands {
    private final ConfigServices services;

    public CollectionDdlCommands(ConfigServices services) {
        this.services = services;
    }

    private record SwitchRequest(Namespace namespace, boolean allowed) {}

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(
                                ClusterDropCollectionRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                ClusterDropCollectionRequest::parse)
                        .handle((request, operation) -> new BsonDocument(
                                "dropped",
                                BsonBoolean.valueOf(
                                        drop(request.namespace(), CollectionUuid.of(operation), operation)))),
                CommandSpec.internal(
                                ClusterDropDatabaseRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                ClusterDropDatabaseRequest::parse)
                        .handle((request, operation) -> dropDatabase(request.database(), operation)),
                CommandSpec.internal(
                                ClusterRenameRequest.NAME, CommandRequirements.Kind.WRITE, ClusterRenameRequest::parse)
                        .handle(this::rename),
                ShardingSpecs.SET_ALLOW_MIGRATIONS
                        .forwarded()
                        .withParser(fields -> new SwitchRequest(
                                Namespace.parse(fields.ownString()), fields.bool("allowMigrations", true)))
                        .handle(this::allowMigrations));
    }

    /** All shards, in an order that ends with the one that tells of the change. */
    private List<ShardId> shards(ShardId last) {
        List<ShardId> shards = new ArrayList<>(
                services.catalog().shards().stream().map(ShardRow::id).toList());
        shards.remove(last);
        shards.add(last);
        return shards;
    }

    /** A shard that owns some of a tracked collection, and so has it. */
    private ShardId owner(Namespace namespace) {
        return services.catalog()
                .table(namespace)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Collection '%s' is not sharded", namespace))
                .shards()
                .iterator()
                .next();
    }

    private boolean drop(Namespace namespace, Optional<UUID> expected, Operation operation) {
        CollectionLookup.checkUuid(services, namespace, expected, operation);
        new ReshardingOperations(services).endBefore(namespace, operation);
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        if (row.isEmpty()) {
            return false;
        }
        checkNotReplaced(row.get(), expected);
        services.log("dropCollection.start", namespace.toString(), new BsonDocument());
        services.driver()
                .run(new DropCollection(namespace, row.get().uuid(), shards(owner(namespace))), operation.deadline());
        boolean wasCopied = services.catalog()
                .collection(namespace)
                .filter(now -> now.formerly().contains(new BsonBinary(row.get().uuid())))
                .isPresent();
        // A copy that was begun just then has become the collection, which is still there.
        return !wasCopied || drop(namespace, expected, operation);
    }

    private BsonDocument dropDatabase(String database, Operation operation) {
        for (CollectionRow row : services.catalog().collections(Optional.of(database))) {
            drop(row.namespace(), Optional.empty(), operation);
        }
        Optional<DatabaseRow> row = services.catalog().database(database);
        if (row.isEmpty()) {
            return new BsonDocument();
        }
        services.log("dropDatabase.start", database, new BsonDocument());
        return services.driver().run(new DropDatabase(database, shards(row.get().primary())), operation.deadline());
    }

    private BsonDocument rename(ClusterRenameRequest request, Operation operation) {
        CollectionLookup.checkUuid(services, request.from(), CollectionUuid.of(operation), operation);
        new ReshardingOperations(services).endBefore(request.from(), operation);
        Optional<CollectionRow> from = services.catalog().collection(request.from());
        Optional<CollectionRow> to = services.catalog().collection(request.to());
        from.ifPresent(row -> checkNotReplaced(row, CollectionUuid.of(operation)));
        if (from.isEmpty() && to.isEmpty()) {
            return new BsonDocument("renamed", BsonBoolean.FALSE);
        }
        if (request.from().equals(request.to())) {
            throw ILLEGAL_OPERATION.because("Can't rename a collection to itself");
        }
        if (from.isEmpty() && !CollectionLookup.isOnPrimary(services, request.from(), operation)) {
            throw NAMESPACE_NOT_FOUND.because("Source collection %s does not exist", request.from());
        }
        if (!request.dropTarget()
                && (to.isPresent() || CollectionLookup.isOnPrimary(services, request.to(), operation))) {
            throw NAMESPACE_EXISTS.because("target namespace exists: %s", request.to());
        }
        if (from.isEmpty()) {
            boolean ignored = drop(request.to(), Optional.empty(), operation);
            return new BsonDocument("renamed", BsonBoolean.FALSE);
        }
        if (!request.from().database().equals(request.to().database())) {
            throw COMMAND_FAILED.because("A sharded collection can only be renamed within its database");
        }
        if (to.isPresent()) {
            new ReshardingOperations(services).endBefore(request.to(), operation);
        }
        Optional<RenameCollection.Reservation> reservation = request.dropTarget()
                ? Optional.empty()
                : Optional.of(new RenameCollection.Reservation(
                        services.catalog()
                                .database(request.to().database())
                                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because(
                                        "Source collection %s does not exist", request.from()))
                                .primary(),
                        services.ids().uuid(),
                        from.get().key().toBson()));
        services.driver()
                .run(
                        new RenameCollection(
                                request.from(),
                                request.to(),
                                from.get().uuid(),
                                shards(owner(request.from())),
                                reservation,
                                to.map(CollectionRow::uuid)),
                        operation.deadline());
        return new BsonDocument("renamed", BsonBoolean.TRUE);
    }

    private BsonDocument allowMigrations(SwitchRequest request, Operation operation) {
        boolean found = services.changes()
                .edit(request.namespace(), row -> row.put("allowMigrations", BsonBoolean.valueOf(request.allowed())));
        if (!found) {
            throw NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", request.namespace());
        }
        return new BsonDocument();
    }

    /** Checks the catalog entry that the coordinator will act on, which may be newer than the one checked first. */
    private static void checkNotReplaced(CollectionRow row, Optional<UUID> expected) {
        if (expected.isPresent() && !expected.get().equals(row.uuid())) {
            throw CollectionUuid.mismatch(row.namespace(), expected.get(), Optional.empty());
        }
    }
}
