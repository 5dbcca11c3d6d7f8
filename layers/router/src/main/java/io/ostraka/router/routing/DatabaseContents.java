package io.ostraka.router.routing;

import io.ostraka.core.placement.ShardId;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonDocument;

/**
 * What a database consists of.
 *
 * @param database where its untracked collections and its views are
 * @param tracked its tracked collections by name, each with a shard that has some of it: its primary, if that has
 */
public record DatabaseContents(DatabasePlacement database, Map<String, ShardId> tracked) {
    static DatabaseContents of(DatabasePlacement database, BsonDocument reply) {
        Map<String, ShardId> tracked = new TreeMap<>();
        reply.getDocument("collections", new BsonDocument())
                .forEach((name, shard) ->
                        tracked.put(name, new ShardId(shard.asString().getValue())));
        return new DatabaseContents(database, tracked);
    }
}
