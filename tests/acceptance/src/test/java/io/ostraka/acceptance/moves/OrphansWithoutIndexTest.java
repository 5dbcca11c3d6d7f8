package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Indexes;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.Locale;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** Range deletion works after the index of a hashed shard key has been dropped. */
class OrphansWithoutIndexTest {
    @Test
    void deletedDocumentsDoNotReturnWithTheirRange() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            admin.run("{shardCollection: 'd.c', key: {k: 'hashed'}}");
            String move =
                    "{moveRange: 'd.c', min: {k: NumberLong(0)}, max: {k: NumberLong('8000000000000000000')}, toShard: 'shard%d'}";
            int donor = admin.chunks("d.c").getLast().getString("shard").equals("shard0") ? 0 : 1;
            MongoCollection<Document> data = client.getDatabase("d").getCollection("c");
            data.insertMany(IntStream.range(0, 7_000)
                    .mapToObj(k -> new Document("k", k))
                    .toList());
            admin.run(String.format(Locale.ROOT, move, 1 - donor));
            data.dropIndex("k_hashed");
            try (MongoClient shard = MongoClients.create(cluster.shardConnectionString(donor))) {
                assertThat(new Admin(shard)
                                .config("rangeDeletions")
                                .find(Document.parse(
                                        "{nss: 'd.c', 'range.min.k': 0, collectionUuid: {$type: 'binData'}}")))
                        .hasSize(1);
                new Admin(shard).run("{cleanupOrphaned: 'd.c'}");
            }
            assertThat(data.deleteMany(new Document()).getDeletedCount()).isEqualTo(7_000);
            data.createIndex(Indexes.hashed("k"));
            admin.run(String.format(Locale.ROOT, move, donor));
            assertThat(data.find()).isEmpty();
        }
    }
}
