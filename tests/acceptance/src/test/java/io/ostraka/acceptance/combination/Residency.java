package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;

/** The rules of a run that has a shard named {@code us}: all keys of every collection are in the zone of the other two shards. */
final class Residency {
    static final String US_SHARD = "us";
    static final String ZONE = "EU";

    /** These actions take data out of its zone on purpose, or need an unsharded collection. */
    private static final Set<String> EXCLUDED = Set.of(
            "$out",
            "$merge",
            "move a tenant",
            "balance a zone",
            "unshard",
            "abort a move",
            "shard",
            "move the collection",
            "untrack",
            "convert to capped",
            "clone as capped",
            "apply an oplog entry");

    private Residency() {}

    static boolean applies(Cluster cluster) {
        return cluster.deployment().replicaSets().contains(US_SHARD);
    }

    static boolean allows(Action action) {
        return !EXCLUDED.contains(action.name());
    }

    /** Whether a shard may hold documents, as all do in other runs. */
    static boolean holdsData(Cluster cluster, String shard) {
        return !applies(cluster) || !Set.of(US_SHARD, Deployment.CONFIG).contains(shard);
    }

    static void assignZone(Cluster cluster, String shard) {
        if (applies(cluster) && holdsData(cluster, shard)) {
            cluster.admin(json("{addShardToZone: '%s', zone: '%s'}", shard, ZONE));
        }
    }

    /** Returns the zone range that covers all values of a shard key. */
    static BsonDocument wholeRange(BsonDocument key) {
        BsonDocument min = new BsonDocument();
        BsonDocument max = new BsonDocument();
        key.keySet().forEach(field -> {
            min.put(field, new BsonMinKey());
            max.put(field, new BsonMaxKey());
        });
        return json("{zone: '%s', min: %s, max: %s}", ZONE, min, max);
    }
}
