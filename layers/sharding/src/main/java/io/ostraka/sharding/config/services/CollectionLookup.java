package io.ostraka.sharding.config.services;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.protocol.DdlReplies.ShapeReply;
import io.ostraka.sharding.protocol.IndexRequests.ShapeRequest;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Looks up tracked collections in the catalog, and untracked ones on the primary shard of their database. */
@NullMarked
public final class CollectionLookup {
    private final ClusterCatalog catalog;
    private final ShardCaller shards;

    public CollectionLookup(ClusterCatalog catalog, ShardCaller shards) {
        this.catalog = catalog;
        this.shards = shards;
    }

    /** Returns a sharded collection. Throws NamespaceNotSharded or NamespaceNotFound for any other. */
    public CollectionRow sharded(Namespace namespace, Operation operation) {
        checkUuid(namespace, CollectionUuid.of(operation), operation);
        Optional<CollectionRow> row = catalog.collection(namespace);
        if (row.isPresent() && !row.get().isUnsplittable()) {
            return row.get();
        }
        if (row.isEmpty() && !isOnPrimary(namespace, operation)) {
            throw NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist", namespace);
        }
        throw NAMESPACE_NOT_SHARDED.because(
                "Collection '%s' is not sharded; shard it with sh.shardCollection(\"%s\", key)", namespace, namespace);
    }

    /** Whether the primary shard has a collection or view of this name. */
    public boolean isOnPrimary(Namespace namespace, Operation operation) {
        return findOnPrimary(
                        namespace.database(),
                        new BsonDocument("name", new BsonString(namespace.collection())),
                        operation)
                .isPresent();
    }

    /** Returns the UUID of an untracked collection; empty for a view or a missing one. */
    public Optional<UUID> uuidOnPrimary(Namespace namespace, Operation operation) {
        BsonDocument filter = new BsonDocument("name", new BsonString(namespace.collection()));
        return listOnPrimary(namespace.database(), filter, operation)
                .map(found -> found.getDocument("info").get("uuid"))
                .map(uuid -> uuid.asBinary().asUuid());
    }

    public boolean isView(Namespace namespace, Operation operation) {
        BsonDocument filter =
                new BsonDocument("name", new BsonString(namespace.collection())).append("type", new BsonString("view"));
        return findOnPrimary(namespace.database(), filter, operation).isPresent();
    }

    /** Enforces the {@code collectionUUID} option for a tracked or untracked collection. */
    public void checkUuid(Namespace namespace, Optional<UUID> expected, Operation operation) {
        if (expected.isEmpty()) {
            return;
        }
        UUID uuid = expected.get();
        Optional<Namespace> actual = catalog.collections(Optional.of(namespace.database())).stream()
                .filter(row -> row.uuid().equals(uuid))
                .map(CollectionRow::namespace)
                .findFirst()
                .or(() -> findOnPrimary(
                                namespace.database(), new BsonDocument("info.uuid", new BsonBinary(uuid)), operation)
                        .filter(found -> catalog.collection(found).isEmpty()));
        if (!actual.equals(Optional.of(namespace))) {
            throw CollectionUuid.mismatch(namespace, uuid, actual);
        }
    }

    /** Returns a shard that owns a chunk of a tracked collection. */
    public ShardId owner(Namespace namespace) {
        return findOwner(namespace)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Collection '%s' is not sharded", namespace));
    }

    Optional<ShardId> findOwner(Namespace namespace) {
        return catalog.table(namespace).map(table -> table.shards().iterator().next());
    }

    /** Returns all shards, ending with the one that reports a DDL operation to change streams. */
    public List<ShardId> shardsEndingWith(ShardId last) {
        List<ShardId> all =
                new ArrayList<>(catalog.shards().stream().map(ShardRow::id).toList());
        all.remove(last);
        all.add(last);
        return all;
    }

    /** Reads a collection's options and indexes from one of its shards. */
    public ShapeReply shape(CollectionRow collection, Operation operation) {
        return ShapeReply.parse(shards.call(
                owner(collection.namespace()),
                new ShapeRequest(collection.namespace(), collection.uuid()).toBson(),
                operation.deadline()));
    }

    /** Returns the finished indexes of one of the collection's shards, starting with the {@code _id} index. */
    public List<BsonDocument> localIndexes(CollectionRow collection, Operation operation) {
        return shape(collection, operation).indexes();
    }

    private Optional<Namespace> findOnPrimary(String database, BsonDocument filter, Operation operation) {
        return listOnPrimary(database, filter, operation)
                .map(found -> new Namespace(database, found.getString("name").getValue()));
    }

    private Optional<BsonDocument> listOnPrimary(String database, BsonDocument filter, Operation operation) {
        BsonDocument list = new BsonDocument("listCollections", new BsonInt32(1))
                .append("filter", filter)
                .append("$db", new BsonString(database));
        return catalog.database(database)
                .map(row -> shards.call(row.primary(), list, operation.deadline()))
                .flatMap(reply -> reply.getDocument("cursor").getArray("firstBatch").stream()
                        .findFirst())
                .map(BsonValue::asDocument);
    }
}
