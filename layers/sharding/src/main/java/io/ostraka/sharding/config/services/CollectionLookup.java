package io.ostraka.sharding.config.services;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.catalog.CollectionRow;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Looks up sharded and unsharded collections.
 */
public final class CollectionLookup {
    private CollectionLookup() {}

    /** @throws io.ostraka.core.error.CommandException 118 if the collection is not sharded; 26 if there is none */
    public static CollectionRow sharded(ConfigServices services, Namespace namespace, Operation operation) {
        checkUuid(services, namespace, CollectionUuid.of(operation), operation);
        Optional<CollectionRow> row = services.catalog().collection(namespace);
        if (row.isPresent() && !row.get().isUnsplittable()) {
            return row.get();
        }
        if (row.isEmpty() && !isOnPrimary(services, namespace, operation)) {
            throw NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist", namespace);
        }
        throw NAMESPACE_NOT_SHARDED.because(
                "Collection '%s' is not sharded; shard it with sh.shardCollection(\"%s\", key)", namespace, namespace);
    }

    /** Whether a collection that is not tracked exists, or a view: such are on their database's primary. */
    public static boolean isOnPrimary(ConfigServices services, Namespace namespace, Operation operation) {
        return findOnPrimary(
                        services,
                        namespace.database(),
                        new BsonDocument("name", new BsonString(namespace.collection())),
                        operation)
                .isPresent();
    }

    /** Returns the UUID of an untracked collection; empty for a view or a missing one. */
    public static Optional<UUID> uuidOnPrimary(ConfigServices services, Namespace namespace, Operation operation) {
        BsonDocument filter = new BsonDocument("name", new BsonString(namespace.collection()));
        return listOnPrimary(services, namespace.database(), filter, operation)
                .map(found -> found.getDocument("info").get("uuid"))
                .map(uuid -> uuid.asBinary().asUuid());
    }

    public static boolean isView(ConfigServices services, Namespace namespace, Operation operation) {
        BsonDocument filter =
                new BsonDocument("name", new BsonString(namespace.collection())).append("type", new BsonString("view"));
        return findOnPrimary(services, namespace.database(), filter, operation).isPresent();
    }

    /** Enforces the {@code collectionUUID} option for a tracked or untracked collection. */
    public static void checkUuid(
            ConfigServices services, Namespace namespace, Optional<UUID> expected, Operation operation) {
        if (expected.isEmpty()) {
            return;
        }
        UUID uuid = expected.get();
        Optional<Namespace> actual = services.catalog().collections(Optional.of(namespace.database())).stream()
                .filter(row -> row.uuid().equals(uuid))
                .map(CollectionRow::namespace)
                .findFirst()
                .or(() -> findOnPrimary(
                                services,
                                namespace.database(),
                                new BsonDocument("info.uuid", new BsonBinary(uuid)),
                                operation)
                        .filter(found -> services.catalog().collection(found).isEmpty()));
        if (!actual.equals(Optional.of(namespace))) {
            throw CollectionUuid.mismatch(namespace, uuid, actual);
        }
    }

    private static Optional<Namespace> findOnPrimary(
            ConfigServices services, String database, BsonDocument filter, Operation operation) {
        return listOnPrimary(services, database, filter, operation)
                .map(found -> new Namespace(database, found.getString("name").getValue()));
    }

    private static Optional<BsonDocument> listOnPrimary(
            ConfigServices services, String database, BsonDocument filter, Operation operation) {
        BsonDocument list = new BsonDocument("listCollections", new BsonInt32(1))
                .append("filter", filter)
                .append("$db", new BsonString(database));
        return services.catalog()
                .database(database)
                .map(row -> services.shards().call(row.primary(), list, operation.deadline()))
                .flatMap(reply -> reply.getDocument("cursor").getArray("firstBatch").stream()
                        .findFirst())
                .map(BsonValue::asDocument);
    }
}
