package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.OUT_CANNOT_BE_CAPPED;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.catalog.CreateIndexesRequest;
import io.ostraka.command.request.catalog.CreateRequest;
import io.ostraka.command.request.catalog.DropIndexesRequest;
import io.ostraka.command.request.catalog.SearchIndexRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.search.SearchIndexChange;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * The target of an {@code $out} that was moved to a shard of its own: what takes its place is made by the commands a client
 * would send, and moved there while it is empty.
 */
final class MovedTarget {
    private static final BsonDocument OF_ID = new BsonDocument("_id", new BsonInt32(1));

    private final ClusterServices services;
    private final CollectionCommands collections;
    private final IndexCommands indexes;

    MovedTarget(ClusterServices services, CollectionCommands collections, IndexCommands indexes) {
        this.services = services;
        this.collections = collections;
        this.indexes = indexes;
    }

    /** Makes an empty collection with the options and indexes of the target, on its shard. */
    void createLike(Namespace fresh, Routing target, Operation operation) {
        ShardId owner = target.shards().iterator().next();
        BsonDocument create = new BsonDocument("create", new BsonString(fresh.collection()));
        options(target, operation).ifPresent(create::putAll);
        if (create.getBoolean("capped", BsonBoolean.FALSE).getValue()) {
            throw OUT_CANNOT_BE_CAPPED.because(
                    "namespace '%s' is capped so it can't be used for $out", target.namespace());
        }
        BsonArray own = new BsonArray();
        indexes.indexes(target, operation).stream()
                .filter(index -> !index.getDocument("key").equals(OF_ID))
                .forEach(own::add);
        if (create.containsKey("collation")) {
            // listIndexes omits a simple collation, and createIndexes would use the collection's.
            own.forEach(index ->
                    index.asDocument().putIfAbsent("collation", new BsonDocument("locale", new BsonString("simple"))));
        }
        RawDocument made = RawDocument.of(create);
        RawDocument unused = collections.create(
                CreateRequest.parse(new Fields("create", fresh.database(), made, Map.of())),
                OutputOnCluster.part("create", fresh.database(), made, operation));
        if (create.containsKey("timeseries")) {
            // A new time series has a default index, which the target may have dropped or changed.
            RawDocument body = new RawBuilder()
                    .put("dropIndexes", fresh.collection())
                    .put("index", "*")
                    .build();
            var _ = indexes.drop(
                    new DropIndexesRequest(fresh.database(), fresh.collection(), new DropIndexesRequest.Which.All()),
                    OutputOnCluster.part("dropIndexes", fresh.database(), body, operation));
        }
        if (!own.isEmpty()) {
            RawDocument body = RawDocument.of(
                    new BsonDocument("createIndexes", new BsonString(fresh.collection())).append("indexes", own));
            RawDocument ignored = indexes.create(
                    CreateIndexesRequest.parse(new Fields("createIndexes", fresh.database(), body, Map.of())),
                    OutputOnCluster.part("createIndexes", fresh.database(), body, operation));
        }
        copySearchIndexes(fresh, target, operation);
        services.config()
                .order(
                        new BsonDocument("moveCollection", new BsonString(fresh.toString()))
                                .append("toShard", new BsonString(owner.name())),
                        operation);
        services.cache().forget(fresh);
    }

    private void copySearchIndexes(Namespace fresh, Routing target, Operation operation) {
        BsonArray definitions = new BsonArray();
        for (RawDocument index : indexes.searchIndexes(target, operation)) {
            definitions.add(new BsonDocument("name", index.get("name"))
                    .append("type", index.get("type"))
                    .append("definition", index.get("latestDefinition")));
        }
        if (!definitions.isEmpty()) {
            BsonDocument command = new BsonDocument(SearchIndexChange.CREATE, new BsonString(fresh.collection()))
                    .append("indexes", definitions);
            var _ = indexes.changeSearchIndexes(
                    new SearchIndexRequest(fresh, command),
                    OutputOnCluster.part(
                            SearchIndexChange.CREATE, fresh.database(), RawDocument.of(command), operation));
        }
    }

    /** The options of a collection, as one shard that has it shows them; empty if there is none. */
    Optional<BsonDocument> options(Routing target, Operation operation) {
        ShardId owner = target.shards().iterator().next();
        RawDocument list = new RawBuilder()
                .put("listCollections", 1)
                .openDocument("filter")
                .put("name", target.namespace().collection())
                .close()
                .build();
        RawDocument reply = services.gather()
                .replies(target.namespace().database(), List.of(ShardRequest.read(owner, list)), operation)
                .getFirst();
        BsonArray found = Forward.reply(reply).toBson().getDocument("cursor").getArray("firstBatch");
        if (found.isEmpty()) {
            checkNotMoved(target, operation);
            return Optional.empty();
        }
        return Optional.of(found.getFirst().asDocument().getDocument("options"));
    }

    /** Reports stale routing, which the shard cannot do: {@code listCollections} carries no shard version. */
    private void checkNotMoved(Routing target, Operation operation) {
        Routing latest = services.cache().latest(target.namespace(), operation);
        if (latest.isNowhere()
                || !latest.shards().equals(target.shards())
                || !latest.table()
                        .map(RoutingTable::highest)
                        .equals(target.table().map(RoutingTable::highest))) {
            throw STALE_CONFIG.because("The $out target '%s' has moved", target.namespace());
        }
    }
}
