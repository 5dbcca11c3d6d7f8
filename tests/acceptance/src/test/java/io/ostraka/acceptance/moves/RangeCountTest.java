package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.junit.jupiter.api.Test;

/** A collection in key order that exceeds the cache answers wide counts from another index. */
class RangeCountTest {
    private static final int TENANTS = 100;
    private static final int PER_TENANT = 60;

    @Test
    void wideCountsOmitDeletedDocumentsAndOrphans() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withMemoryBytes(32 << 20));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.c', key: {tenant: 1}}");
            MongoCollection<Document> events = client.getDatabase("d").getCollection("c");
            // These are smaller than the index on _id, or have several entries for a document.
            events.createIndex(new Document("rare", 1), new IndexOptions().sparse(true));
            events.createIndex(
                    new Document("tenant", -1), new IndexOptions().partialFilterExpression(Filters.eq("rare", 1)));
            events.createIndex(new Document("tags", 1));
            Random random = new Random(1);
            events.insertMany(IntStream.range(0, TENANTS * PER_TENANT)
                    .mapToObj(id -> {
                        byte[] payload = new byte[1_000];
                        random.nextBytes(payload);
                        return new Document("_id", id)
                                .append("tenant", id % TENANTS)
                                .append("tags", List.of(1, 2))
                                .append("payload", payload);
                    })
                    .toList());
            Bson wide = Filters.and(Filters.gt("tenant", 9), Filters.lte("tenant", 90));
            assertCounts(client, wide, 81 * PER_TENANT);

            events.deleteMany(Filters.eq("tenant", 20));
            assertCounts(client, wide, 80 * PER_TENANT);
            assertThat(events.countDocuments(wide, new CountOptions().skip(7).limit(10_000)))
                    .isEqualTo(80 * PER_TENANT - 7);

            admin.run("{moveRange: 'd.c', min: {tenant: 80}, max: {tenant: MaxKey}, toShard: 'shard1'}");
            assertCounts(client, wide, 80 * PER_TENANT);
        }
    }

    private static void assertCounts(MongoClient client, Bson filter, int expected) {
        MongoDatabase database = client.getDatabase("d");
        Bson byKey = new Document("tenant", 1);
        assertThat(database.getCollection("c").countDocuments(filter, new CountOptions().hint(byKey)))
                .isEqualTo(expected);
        assertThat(database.runCommand(new Document("count", "c").append("query", filter)))
                .containsEntry("n", expected);
    }
}
