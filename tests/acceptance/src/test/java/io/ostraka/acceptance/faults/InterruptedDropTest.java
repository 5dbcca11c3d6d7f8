package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.sharding.protocol.DdlRequests.DropDatabaseRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A drop removes its catalog entry before the shards drop their data. It must not remove what is written afterwards. */
class InterruptedDropTest {
    private static final int MAX_TIME_MS_EXPIRED = 50;
    private static final String INSERT = "{insert: 'c', documents: [{}]}";

    @Test
    @Tag("long")
    void dropDatabaseContinuesPastAConcurrentlyDroppedCollection() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            for (int round = 0; round < 100; round++) {
                new Admin(client).run("{shardCollection: 'd.sharded', key: {_id: 1}}");
                assertThat(code(client, "d", INSERT)).isZero();

                var drop = CompletableFuture.supplyAsync(() -> code(client, "d", "{drop: 'sharded'}"));
                for (int delay = 0; delay < round % 5; delay++) {
                    assertThat(count(client, "d")).isOne();
                }
                assertThat(code(client, "d", "{dropDatabase: 1}")).isZero();

                assertThat(drop.join()).isZero();
                assertThat(count(client, "d")).isZero();
            }
        }
    }

    @Test
    @Tag("long")
    void retriesAndCreationsWaitForAResumedDrop() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            for (String database : List.of("whole", "part")) {
                admin.run("{enableSharding: '" + database + "', primaryShard: 'shard0'}");
                assertThat(code(client, database, INSERT)).isZero();
            }
            admin.run("{shardCollection: 'part.c', key: {_id: 1}}");
            cluster.faults().stop("shard1");
            Awaiting.await(() -> timesOut(client, "whole", "dropDatabase: 1")
                    && admin.config("databases").countDocuments(new Document("_id", "whole")) == 0);
            Awaiting.await(() -> timesOut(client, "part", "drop: 'c'")
                    && admin.config("collections").countDocuments(new Document("_id", "part.c")) == 0);
            cluster.faults().stop("config");
            cluster.faults().restart("config");
            assertThat(admin.config("coordinators").countDocuments()).isEqualTo(2);

            assertThat(List.of(
                            timesOut(client, "part", "drop: 'c'"),
                            timesOut(client, "whole", "dropDatabase: 1"),
                            timesOut(client, "admin", "enableSharding: 'whole', primaryShard: 'shard0'"),
                            timesOut(client, "whole", "insert: 'c', documents: [{}]"),
                            timesOut(client, "admin", "shardCollection: 'whole.s', key: {_id: 1}")))
                    .containsOnly(true);
            // The router and the config servers time out at almost the same moment, and either can be first.
            for (int attempt = 0; attempt < 50; attempt++) {
                assertThat(code(client, "whole", "{insert: 'c', documents: [{}], maxTimeMS: 20}"))
                        .isEqualTo(MAX_TIME_MS_EXPIRED);
            }
            assertThat(admin.config("databases").countDocuments(new Document("_id", "whole")))
                    .isZero();

            cluster.faults().restart("shard1");
            assertThat(code(client, "whole", INSERT)).isZero();
            assertThat(code(client, "part", "{drop: 'c'}")).isZero();
            assertThat(code(client, "part", INSERT)).isZero();
            Awaiting.await(() -> admin.config("coordinators").countDocuments() == 0);
            assertThat(count(client, "whole")).isOne();
            assertThat(count(client, "part")).isOne();
        }
    }

    @Test
    @Tag("long")
    void retryWaitsForARenameThatDropsItsTarget() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.old', key: {_id: 1}}");
            client.getDatabase("d").getCollection("old").insertOne(new Document());
            cluster.faults().stop("shard1");
            String rename = "renameCollection: 'd.old', to: 'd.c', dropTarget: true";
            Awaiting.await(() -> timesOut(client, "admin", rename)
                    && admin.config("collections").countDocuments(new Document("_id", "d.c")) == 1);
            assertThat(timesOut(client, "admin", rename)).isTrue();
            assertThat(List.of(
                            timesOut(client, "d", "find: 'c'"), timesOut(client, "d", "insert: 'c', documents: [{}]")))
                    .containsOnly(true);

            cluster.faults().restart("shard1");
            assertThat(admin.refusal("{" + rename + "}")).isEqualTo(ErrorCode.NAMESPACE_NOT_FOUND.number());
            assertThat(count(client, "d")).isOne();
        }
    }

    @Test
    @Tag("long")
    void delayedRequestOfAFormerConfigPrimaryKeepsTheRecreatedDatabase(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            try (MongoClient client = cluster.client()) {
                for (String command : List.of(INSERT, "{dropDatabase: 1}", INSERT)) {
                    assertThat(code(client, "again", command)).isZero();
                }
                var _ = cluster.internal()
                        .run(
                                cluster.members("a").getFirst(),
                                "admin",
                                RawDocument.of(new DropDatabaseRequest("again", false).toBson()),
                                Operation.ofProcess("drop", "admin", Deadline.in(Clock.SYSTEM, 60_000)));
                assertThat(count(client, "again")).isOne();
            }
        }
    }

    @Test
    void dropDatabaseResumesAfterAConfigServerRestart() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'd.a', key: {_id: 1}}");
            admin.run("{shardCollection: 'd.b', key: {_id: 1}}");
            assertThat(code(client, "d", INSERT)).isZero();
            cluster.faults().stop("shard1");
            Awaiting.await(() -> timesOut(client, "d", "dropDatabase: 1")
                    && admin.config("collections").countDocuments(new Document("_id", "d.a")) == 0);

            cluster.faults().stop("config");
            cluster.faults().restart("config");
            cluster.faults().restart("shard1");

            Awaiting.await(() -> admin.config("databases").countDocuments(new Document("_id", "d")) == 0);
            admin.run("{enableSharding: 'd'}");
            assertThat(admin.config("coordinators").countDocuments()).isZero();
            assertThat(client.getDatabase("d").listCollectionNames()).isEmpty();
        }
    }

    private static boolean timesOut(MongoClient client, String database, String fields) {
        return code(client, database, "{" + fields + ", maxTimeMS: 500}") == MAX_TIME_MS_EXPIRED;
    }

    private static long count(MongoClient client, String database) {
        return client.getDatabase(database).getCollection("c").countDocuments();
    }
}
