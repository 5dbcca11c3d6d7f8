package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.server.process.MemberProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which servers become shards, and what of them comes along. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AddShardTest {
    private ClusterByHand cluster;
    private MongoClient client;
    private Admin admin;

    @BeforeAll
    void start(@TempDir Path folder) {
        cluster = new ClusterByHand(folder, 1);
        cluster.shard("shard0", 1);
        client = cluster.client();
        admin = new Admin(client);
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    private int refusal(String target) {
        return admin.refusal(new Document("addShard", target));
    }

    @Test
    void membersAreFoundAndDatabasesComeAlong() {
        List<String> hosts = cluster.set(MemberProcess.Kind.SHARD, "trio", 3);
        try (MongoClient set = MongoClients.create("mongodb://" + hosts.getFirst() + "/?replicaSet=trio")) {
            set.getDatabase("brought").getCollection("things").insertOne(new Document("_id", 1));
        }
        Document added = admin.run(new Document("addShard", "trio/" + hosts.get(1)).append("name", "third"));
        assertThat(added).containsEntry("shardAdded", "third");
        String host =
                admin.config("shards").find(Filters.eq("_id", "third")).first().getString("host");
        assertThat(host).startsWith("trio/").contains(hosts);
        assertThat(client.getDatabase("brought").getCollection("things").countDocuments())
                .isEqualTo(1);
        assertThat(admin.config("databases").find(Filters.eq("_id", "brought")).first())
                .containsEntry("primary", "third");
        assertThat(admin.config("placementHistory")
                        .find(Filters.eq("nss", "brought"))
                        .first())
                .containsEntry("shards", List.of("third"));
        // Asked again it is the same; under another name it is not.
        admin.run(new Document("addShard", "trio/" + hosts.get(2)).append("name", "third"));
        assertThat(refusal("trio/" + hosts.getFirst())).isEqualTo(20);

        assertThat(admin.run("{removeShard: 'third'}")).containsEntry("state", "started");
        Awaiting.await(() -> admin.run("{removeShard: 'third'}").get("state").equals("completed"));
        assertThat(client.getDatabase("brought").getCollection("things").countDocuments())
                .isEqualTo(1);
        admin.run(new Document("addShard", "trio/" + hosts.getFirst()).append("name", "third"));
    }

    @Test
    void concurrentZoneChangesAreAllKept() {
        List<String> zones = IntStream.range(0, 12).mapToObj(i -> "zone" + i).toList();
        try (ExecutorService threads = Executors.newFixedThreadPool(zones.size())) {
            zones.stream()
                    .map(zone -> CompletableFuture.supplyAsync(
                            () -> admin.run(new Document("addShardToZone", "shard0").append("zone", zone)), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        assertThat(admin.config("shards")
                        .find(Filters.eq("_id", "shard0"))
                        .first()
                        .getList("tags", String.class))
                .containsExactlyInAnyOrderElementsOf(zones);
    }

    @Test
    void whatCannotBeAShardIsRefusedAndStaysAsItIs() {
        List<String> plain = cluster.set(MemberProcess.Kind.ALONE, "plain", 1);
        List<String> shard = cluster.set(MemberProcess.Kind.SHARD, "wrong", 1);
        assertThat(refusal("rs/127.0.0.1:1")).as("nobody there").isEqualTo(96);
        String early = cluster.waiting(MemberProcess.Kind.SHARD, "early", 1).getFirst();
        assertThatThrownBy(() -> admin.run(new Document("addShard", "early/" + early)))
                .hasMessageContaining("run rs.initiate()");
        assertThat(refusal("plain/" + plain.getFirst())).as("not --shardsvr").isEqualTo(96);
        assertThat(refusal("other/" + shard.getFirst()))
                .as("wrong name of the set")
                .isEqualTo(96);
        assertThat(refusal("wrong/" + shard.getFirst() + "," + plain.getFirst()))
                .as("a stranger")
                .isEqualTo(96);
        assertThat(refusal(cluster.router())).as("a router").isEqualTo(20);
        assertThat(refusal("config/" + cluster.configServer()))
                .as("a config server")
                .isEqualTo(20);
        assertThat(refusal("wrong/127.0.0.1:65536")).as("port out of range").isEqualTo(96);
        assertThat(refusal("")).as("nothing").isEqualTo(9);
        assertThat(refusal("wrong/")).as("no host").isEqualTo(9);
        assertThat(admin.refusal(new Document("addShard", "wrong/" + shard.getFirst()).append("maxSize", 1)))
                .isEqualTo(72);
        assertThat(admin.refusal(new Document("addShard", "wrong/" + shard.getFirst()).append("name", "config")))
                .isEqualTo(20);
        assertThat(admin.refusal(new Document("addShard", "wrong/" + shard.getFirst()).append("name", "shard0")))
                .isEqualTo(20);
        client.getDatabase("Taken").getCollection("things").insertOne(new Document());
        try (MongoClient set = ClusterByHand.direct(shard.getFirst())) {
            set.getDatabase("taken").getCollection("things").insertOne(new Document());
            assertThat(refusal("wrong/" + shard.getFirst()))
                    .as("a database of that name")
                    .isEqualTo(96);
            assertThat(new Admin(set).run("{shardingState: 1}")).containsEntry("enabled", false);
            set.getDatabase("taken").drop();
        }
        assertThat(admin.config("shards").countDocuments(Filters.eq("_id", "wrong")))
                .isZero();
        admin.run(new Document("addShard", "wrong/" + shard.getFirst()));
    }
}
