package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the replies that profilers, {@code mongotop} and inventory tools read. */
class ToolRepliesTest {
    private static ConsoleCluster console;
    private static MongoClient shard;

    @BeforeAll
    static void start() throws IOException {
        console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2).withAuthentication("secret"));
        shard = MongoClients.create(console.cluster.shardConnectionString(0));
    }

    @AfterAll
    static void stop() {
        shard.close();
        console.close();
    }

    @Test
    void laterBatchesCountForTheirCollectionAndTheirShapeCanBeRejected() {
        MongoCollection<Document> collection = console.shard("batches", "k");
        collection.insertMany(ConsoleCluster.documents(300, i -> i));
        shard.getDatabase("d").runCommand(new Document("profile", 2));
        Supplier<List<Document>> read = () -> collection
                .find(Document.parse("{n: {$gte: 0}}"))
                .skip(1)
                .batchSize(10)
                .into(new ArrayList<>());

        assertThat(read.get()).hasSize(299);

        List<Document> entries = shard.getDatabase("d")
                .getCollection("system.profile")
                .find(new Document("ns", "d.batches"))
                .into(new ArrayList<>());
        String hash = entries.getFirst().getString("queryShapeHash");
        assertThat(entries).allSatisfy(entry -> assertThat(entry).containsEntry("queryShapeHash", hash));
        assertThat(entries.getLast()).containsEntry("op", "getmore").containsKey("originatingCommand");
        assertThat(entries.getFirst().get("docsExamined")).isInstanceOf(Integer.class);
        assertThat(new Admin(shard)
                        .run("{top: 1}")
                        .getEmbedded(List.of("totals", "d.batches", "getmore", "count"), Integer.class))
                .isEqualTo(entries.size() - 1);
        console.admin.run(new Document("setQuerySettings", hash).append("settings", new Document("reject", true)));
        assertThatThrownBy(read::get).hasMessageContaining("QueryRejectedBySettings");
    }

    @Test
    void embeddedServersDescribeTheirOptionsAndHost() {
        Document router = console.admin.run("{getCmdLineOpts: 1}").get("parsed", Document.class);

        assertThat(router.get("net", Document.class)).containsEntry("port", console.cluster.port());
        assertThat(router.get("sharding", Document.class)).containsKey("configDB");
        assertThat(router.get("security", Document.class)).containsKey("keyFile");
        assertThat(new Admin(shard)
                        .run("{getCmdLineOpts: 1}")
                        .getEmbedded(List.of("parsed", "sharding", "clusterRole"), String.class))
                .isEqualTo("shardsvr");
        assertThat(console.admin.run("{hostInfo: 1}").getEmbedded(List.of("system", "numaEnabled"), Boolean.class))
                .isNotNull();
    }

    @Test
    @Tag("long")
    void aRouterCountsATransactionUntilItsShardEndsIt() {
        console.client.getDatabase("d").createCollection("open");
        try (Incidents incidents = new Incidents(console.cluster.connectionString(0))) {
            var killed = incidents.forgetTransaction("open");
            incidents.forgetTransaction("open");
            assertThat(openTransactions()).isEqualTo(2);

            new Admin(shard)
                    .run(new Document(
                            "killSessions", List.of(killed.getServerSession().getIdentifier())));

            await(() -> openTransactions() < 2);
            assertThat(openTransactions()).isEqualTo(1);
        }
    }

    private static long openTransactions() {
        return console.admin.run("{serverStatus: 1}").getEmbedded(List.of("transactions", "currentOpen"), Long.class);
    }
}
