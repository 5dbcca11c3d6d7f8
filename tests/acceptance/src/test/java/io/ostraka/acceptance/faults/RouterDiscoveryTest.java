package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.Objects;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router that no client uses still learns of new config servers. */
@Tag("long")
@Timeout(300)
class RouterDiscoveryTest {
    @Test
    void idleRouterSurvivesTheLossOfAllItsSeeds(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            try (MongoClient seed = ClusterByHand.direct(cluster.configServer())) {
                Admin admin = new Admin(seed);
                for (int id = 1; id <= 2; id++) {
                    Document config = admin.run("{replSetGetConfig: 1}").get("config", Document.class);
                    config.getList("members", Document.class)
                            .add(new Document("_id", id).append("host", cluster.startSpareConfigServer()));
                    admin.run(new Document(
                            "replSetReconfig", config.append("version", config.getInteger("version") + 1)));
                }
                // Discovery follows each ping, so the second ping proves that one has completed.
                for (int ping = 0; ping < 2; ping++) {
                    Document before = admin.config("mongos").find().first();
                    Awaiting.await(() -> !Objects.equals(
                            before, admin.config("mongos").find().first()));
                }
            }
            cluster.stopConfigServers(1);
            try (MongoClient client = cluster.client()) {
                assertThat(new Admin(client).config("shards").countDocuments()).isEqualTo(1);
            }
        }
    }
}
