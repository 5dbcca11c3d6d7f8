package io.ostraka.acceptance.routing;

import io.ostraka.acceptance.reference.Server;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonInt32;

/** Finds the shards that received a request for a collection, from their own counters. */
final class ShardContacts implements AutoCloseable {
    private final List<Server> shards = new ArrayList<>();

    ShardContacts(EmbeddedCluster cluster) throws IOException {
        for (int i = 0; i < cluster.shards(); i++) {
            shards.add(new Server(cluster.shardConnectionString(i, 0), "admin"));
        }
    }

    /** Returns each shard's number of requests so far. */
    List<Long> count(Deployment.Subject subject) {
        BsonDocument none = new BsonDocument("total", new BsonDocument("count", new BsonInt32(0)));
        return shards.stream()
                .map(shard -> shard.run("{top: 1}")
                        .getDocument("totals")
                        .getDocument(subject.database() + "." + subject.collection(), none)
                        .getDocument("total")
                        .getNumber("count")
                        .longValue())
                .toList();
    }

    Set<String> contactedSince(List<Long> before, Deployment.Subject subject) {
        List<Long> after = count(subject);
        Set<String> contacted = new TreeSet<>();
        for (int i = 0; i < shards.size(); i++) {
            if (after.get(i) > before.get(i)) {
                contacted.add("shard" + i);
            }
        }
        return contacted;
    }

    /** Returns the shards that a reply of {@code explain} names. */
    static Set<String> explained(BsonDocument reply) {
        if (reply.get("shards") instanceof BsonDocument byName) {
            return new TreeSet<>(byName.keySet());
        }
        Set<String> names = new TreeSet<>();
        reply.getDocument("queryPlanner")
                .getDocument("winningPlan")
                .getArray("shards")
                .forEach(shard ->
                        names.add(shard.asDocument().getString("shardName").getValue()));
        return names;
    }

    @Override
    public void close() throws IOException {
        for (Server shard : shards) {
            shard.close();
        }
    }
}
