package io.ostraka.router.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import java.util.List;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonRegularExpression;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds the shards that last held a dropped collection or database. {@code config.placementHistory} lists them for a day. */
@NullMarked
record FormerOwners(ClusterServices services) {
    private static final String LAST_OWNERS = """
            {aggregate: 'placementHistory', cursor: {batchSize: 100000}, pipeline: [
              {$match: {shards: {$ne: []}, expired: {$ne: true}}},
              {$group: {_id: '$nss', shards: {$top: {sortBy: {timestamp: -1}, output: '$shards'}}}},
              {$unwind: '$shards'},
              {$group: {_id: '$shards'}}]}
            """;

    private static final String LAST_GLOBAL_INDEXES = """
            {aggregate: 'placementHistory', cursor: {batchSize: 100000}, pipeline: [
                {$sort: {timestamp: -1}},
                {$limit: 1},
                {$unwind: '$globalIndexes'},
                {$group: {_id: '$globalIndexes'}}]}
            """;

    /** Returns the former owners of a collection and of the global indexes that were dropped with it. */
    List<ShardId> ofCollection(Namespace namespace, Operation operation) {
        BsonString name = new BsonString(namespace.toString());
        BsonArray names = new BsonArray(groupKeys(LAST_GLOBAL_INDEXES, name, operation));
        names.add(name);
        return find(new BsonDocument("$in", names), operation);
    }

    List<ShardId> ofDatabase(String database, Operation operation) {
        return find(new BsonRegularExpression("^" + Pattern.quote(database) + "([.]|$)"), operation);
    }

    /** Whether an unfinished {@code dropDatabase} may already have removed the routing tables of some collections. */
    boolean isDropping(String database, Operation operation) {
        BsonDocument id = new BsonDocument("_id.type", new BsonString("dropDatabaseSequence"))
                .append("_id.ns", new BsonString(database));
        BsonDocument count = new BsonDocument("count", new BsonString("coordinators")).append("query", id);
        BsonDocument reply = services.config()
                .run("config", RawDocument.of(count), true, operation)
                .toBson();
        return reply.getNumber("n").intValue() > 0;
    }

    private List<BsonValue> groupKeys(String aggregate, BsonValue names, Operation operation) {
        BsonDocument command = BsonDocument.parse(aggregate);
        command.getArray("pipeline").addFirst(new BsonDocument("$match", new BsonDocument("nss", names)));
        return services
                .config()
                .run("config", RawDocument.of(command), true, operation)
                .toBson()
                .getDocument("cursor")
                .getArray("firstBatch")
                .stream()
                .map(group -> group.asDocument().get("_id"))
                .toList();
    }

    private List<ShardId> find(BsonValue names, Operation operation) {
        List<BsonValue> owners = groupKeys(LAST_OWNERS, names, operation);
        // A former owner may have been removed from the cluster.
        return services.shards().all(operation).stream()
                .filter(shard -> owners.contains(new BsonString(shard.name())))
                .toList();
    }
}
