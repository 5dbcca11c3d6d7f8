package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoNamespace;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import java.nio.file.Path;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a move leaves behind belongs to the collection, whatever its name is when it is cleaned up. */
class RenamedOrphansTest {
    @Test
    void areCleanedUpUnderTheNewName(@TempDir Path folder) {
        try (ClusterByHand cluster =
                new ClusterByHand(folder, 1, Balancer.Limits.DEFAULT, MemberProcess.Settings.DEFAULT_ORPHAN_DELAY)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{shardCollection: 'renamed.before', key: {_id: 1}}");
                MongoCollection<Document> before = client.getDatabase("renamed").getCollection("before");
                before.insertOne(new Document("_id", 1));
                String from = admin.config("chunks").find().first().getString("shard");
                String to = from.equals("a") ? "b" : "a";
                admin.run("{moveChunk: 'renamed.before', find: {_id: 1}, to: '%s'}".formatted(to));
                before.renameCollection(new MongoNamespace("renamed", "after"));
                try (MongoClient donor =
                        ClusterByHand.direct(cluster.members(from).getFirst())) {
                    MongoCollection<Document> left = donor.getDatabase("config").getCollection("rangeDeletions");
                    assertThat(left.find()).hasSize(1);
                    new Admin(donor).run("{cleanupOrphaned: 'renamed.after'}");
                    assertThat(left.find()).isEmpty();
                }
                assertThat(client.getDatabase("renamed").getCollection("after").find())
                        .containsExactly(new Document("_id", 1));
            }
        }
    }
}
