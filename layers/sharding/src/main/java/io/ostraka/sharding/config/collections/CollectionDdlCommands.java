package io.ostraka.sharding.config.collections;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterDropCollectionRequest;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterDropDatabaseRequest;
import io.ostraka.command.request.cluster.CatalogRequests.ClusterRenameRequest;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.DropCollection;
import io.ostraka.sharding.ddl.DropDatabase;
import io.ostraka.sharding.ddl.DropDatabaseSequence;
import io.ostraka.sharding.ddl.Procedure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;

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
    /** The changelog detail that is equal for all drops of one command. The backup tool groups them by it. */
    public static final String COMMAND_ID = "commandId";

    private final ConfigServices services;

    private final Operation background;

    /** Creates the commands; {@code background} is killed at step-down. */
    public CollectionDdlCommands(ConfigServices services, Operation background) {
        this.background = background;
        this.services = services;
    }

    private record SwitchRequest(Namespace namespace, boolean allowed) {}

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(
                                ClusterDropCollectionRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                ClusterDropCollectionRequest::parse)
                        .handle((request, operation) -> {
                            StoredGlobalIndex.checkNotEntries(request.namespace());
                            return new BsonDocument(
                                    "dropped",
                                    BsonBoolean.valueOf(
                                            drop(request.namespace(), CollectionUuid.of(operation), operation)));
                        }),
                CommandSpec.internal(
                                ClusterDropDatabaseRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                ClusterDropDatabaseRequest::parse)
                        .handle((request, operation) -> dropDatabase(request.database(), operation)),
                CommandSpec.internal(
                                ClusterRenameRequest.NAME, CommandRequirements.Kind.WRITE, ClusterRenameRequest::parse)
                        .handle(new ClusterRename(services, background)::run),
                ShardingSpecs.SET_ALLOW_MIGRATIONS
                        .forwarded()
                        .withParser(fields -> new SwitchRequest(
                                Namespace.parse(fields.ownString()), fields.bool("allowMigrations", true)))
                        .handle(this::allowMigrations));
    }

    /** All shards, in an order that ends with the one that tells of the change. */
    static List<ShardId> shards(ConfigServices services, ShardId last) {
        List<ShardId> shards = new ArrayList<>(
                services.catalog().shards().stream().map(ShardRow::id).toList());
        shards.remove(last);
        shards.add(last);
        return shards;
    }

    /** A shard that owns some of a tracked collection, and so has it. */
    static ShardId owner(ConfigServices services, Namespace namespace) {
        return findOwner(services, namespace)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Collection '%s' is not sharded", namespace));
    }

    private static Optional<ShardId> findOwner(ConfigServices services, Namespace namespace) {
        return services.catalog()
                .table(namespace)
                .map(table -> table.shards().iterator().next());
    }

    private BsonDocument newCommand() {
        return new BsonDocument(COMMAND_ID, new BsonObjectId(services.ids().objectId()));
    }

    /** Drops a collection; false if it is not tracked. */
    boolean drop(Namespace namespace, Optional<UUID> expected, Operation operation) {
        return drop(namespace, expected, newCommand(), operation);
    }

    private boolean drop(Namespace namespace, Optional<UUID> expected, BsonDocument command, Operation operation) {
        CollectionLookup.checkUuid(services, namespace, expected, operation);

        Optional<CollectionRow> row = services.catalog().collection(namespace);
        Optional<ShardId> owner = row.flatMap(_ -> findOwner(services, namespace));
        if (owner.isEmpty()) {
            // A concurrent or interrupted drop may have removed the catalog entry, but not yet the shards' data.
            services.driver().awaitFinished(Coordinator.id(DropCollection.TYPE, namespace.toString()), operation);
            return false;
        }
        checkNotReplaced(row.get(), expected);
        services.log("dropCollection.start", namespace.toString(), command);
        var _ = services.driver()
                .run(
                        new DropCollection(namespace, row.get().uuid(), shards(services, owner.get())),
                        () -> {
                            // A resharding may have committed during the wait.
                            CollectionRow current =
                                    services.catalog().collection(namespace).orElse(row.get());
                            checkNotReplaced(current, expected);
                            return new DropCollection(
                                    namespace,
                                    current.uuid(),
                                    shards(
                                            services,
                                            findOwner(services, namespace).orElse(owner.get())));
                        },
                        operation);
        if (!row.get().globalIndexes().isEmpty()) {
            dropUnusedEntries(command, operation);
        }
        return true;
    }

    private BsonDocument dropDatabase(String database, Operation operation) {
        services.locks().checkNoneStopped(database);
        Coordinator sequence = new DropDatabaseSequence(database);
        boolean stored = services.driver().isUnfinished(sequence.id())
                || (DataFormat.RESUMABLE_DROP_DATABASE.isAllowedIn(
                                services.store().formatVersion())
                        && !services.catalog()
                                .collections(Optional.of(database))
                                .isEmpty());
        return services.driver()
                .run(stored ? sequence : new Procedure(sequence.id(), () -> runDropSteps(database)), operation);
    }

    /** Drops the tracked collections of a database one at a time, and then the rest. */
    public BsonDocument runDropSteps(String database) {
        BsonDocument command = newCommand();
        for (CollectionRow row : services.catalog().collections(Optional.of(database))) {
            if (!GlobalIndex.holdsEntries(row.namespace())) {
                drop(row.namespace(), Optional.empty(), command, background);
            }
        }
        Optional<DatabaseRow> row = services.catalog().database(database);
        if (row.isEmpty()) {
            services.driver().awaitFinished(Coordinator.id(DropDatabase.TYPE, database), background);
            return new BsonDocument();
        }
        services.log("dropDatabase.start", database, command);
        // The primary shard can change during the wait for the locks.
        Supplier<Coordinator> drop = () -> new DropDatabase(
                database,
                shards(
                        services,
                        services.catalog().database(database).orElse(row.get()).primary()));
        return services.driver().run(drop.get(), drop, background);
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
    static void checkNotReplaced(CollectionRow row, Optional<UUID> expected) {
        if (expected.isPresent() && !expected.get().equals(row.uuid())) {
            throw CollectionUuid.mismatch(row.namespace(), expected.get(), Optional.empty());
        }
    }

    /** Drops the entries of global indexes whose collection was dropped, replaced or unsharded. */
    void dropUnusedEntries(BsonDocument command, Operation operation) {
        List<CollectionRow> all = services.catalog().collections(Optional.empty());
        Set<Namespace> used = all.stream()
                .flatMap(row -> row.globalIndexes().stream())
                .map(StoredGlobalIndex::entries)
                .collect(Collectors.toSet());
        for (CollectionRow row : all) {
            if (GlobalIndex.holdsEntries(row.namespace()) && !used.contains(row.namespace())) {
                var _ = drop(row.namespace(), Optional.empty(), command, operation);
            }
        }
    }
}
