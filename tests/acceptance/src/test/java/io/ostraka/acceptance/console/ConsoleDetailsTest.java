package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static io.ostraka.acceptance.console.ConsoleCluster.list;
import static io.ostraka.acceptance.support.Awaiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The replies behind the console's pages for operations, members and a collection's features. */
class ConsoleDetailsTest {
    private static ConsoleCluster console;

    @BeforeAll
    static void start() throws IOException {
        console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2));
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static Document collection(String namespace) {
        return console.overview("collections").stream()
                .filter(each -> each.get("ns").equals(namespace))
                .findFirst()
                .orElseThrow();
    }

    private static void runShellCommand(String command) {
        console.admin.run(command.replaceFirst("^db.adminCommand\\((.*)\\)$", "$1"));
    }

    @Test
    void listsAWaitingWriteWithACommandThatKillsIt() {
        var collection = console.shard("locked", "k");
        collection.insertMany(documents(1, i -> i));
        Document change = Document.parse("{$inc: {n: 1}}");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                ClientSession session = console.client.startSession()) {
            session.startTransaction();
            collection.updateOne(session, new Document("k", 0), change);
            Future<?> waiting = threads.submit(() -> collection.updateMany(new Document("k", 0), change));
            List<Document> running = new ArrayList<>();
            await(() -> {
                running.clear();
                running.addAll(list(console.admin.run("{clusterOperations: 1}"), "operations"));
                running.removeIf(operation -> operation.getBoolean("internal"));
                return running.stream().anyMatch(operation -> operation.getBoolean("waitingForLock"));
            });
            running.removeIf(operation -> operation.getString("ns").startsWith("config."));
            assertThat(running)
                    .map(operation -> operation.get("shard") + " " + operation.get("name") + " " + operation.get("ns"))
                    .containsExactlyInAnyOrder("null update d.locked", "shard0 update d.locked", "shard0 transaction ");
            running.removeIf(operation -> !operation.getBoolean("waitingForLock"));
            runShellCommand(running.getLast().getString("killCommand"));
            assertThatThrownBy(waiting::get).hasMessageContaining("11601");
        }
        assertThat(console.admin.run("{clusterTraffic: 1}").toJson())
                .as("the console's own requests are not traffic")
                .contains("d.locked")
                .doesNotContain("$currentOp");
    }

    @Test
    void everyProcessReportsItsCpuAndMemory() {
        await(() -> list(console.admin.run("{clusterResources: 1, seconds: 10}"), "members").stream()
                .allMatch(member -> member.getList("cpuCores", Double.class).stream()
                        .anyMatch(cores -> cores != null && cores > 0)));
        Document reply = console.admin.run("{clusterResources: 1}");
        assertThat(list(reply, "members"))
                .allMatch(member ->
                        member.getList("heapBytes", Long.class).stream().anyMatch(Objects::nonNull))
                .extracting(member -> member.get("shard"))
                .containsExactly(null, "config", "shard0", "shard1");
        assertThat(list(reply, "members").stream()
                        .map(member -> member.get("process"))
                        .distinct())
                .as("an embedded cluster is one process")
                .hasSize(1);
    }

    @Test
    void namesGlobalIndexesAndColocatedCollections() {
        console.admin.run("{shardCollection: 'd.orders', key: {k: 'hashed'}, globalUniqueIndexes: true}");
        console.admin.run("{shardCollection: 'd.lines', key: {order: 'hashed'}, colocateWith: 'd.orders'}");
        console.client
                .getDatabase("d")
                .getCollection("orders")
                .createIndex(new Document("n", 1), new IndexOptions().unique(true));
        assertThat(list(collection("d.orders"), "globalIndexes"))
                .containsExactly(Document.parse("{name: 'n_1', key: {n: 1}, unique: true, state: 'ready'}"));
        assertThat(collection("d.lines"))
                .containsEntry("colocation", Document.parse("{members: ['d.orders', 'd.lines'], fields: 1}"));

        console.admin.run("{removeShard: 'shard1'}");
        await(() -> console.overview("balancerDecisions").stream()
                .anyMatch(decision -> "n_1".equals(decision.get("globalIndex"))
                        && decision.get("ns").equals("d.orders")));
        console.admin.run("{stopShardDraining: 'shard1'}");
        assertThat(console.overview("balancerDecisions").toString()).doesNotContain("system.globalIndex", "HexData");
    }

    @Test
    void aReversibleReshardingHasItsDeadlineAndCommands() {
        console.shard("invoices", "k").insertMany(documents(10, i -> i));
        Document resharded =
                console.admin.run("{reshardCollection: 'd.invoices', key: {n: 'hashed'}, reversible: true}");
        Document reversible = collection("d.invoices").get("reversible", Document.class);
        assertThat(reversible)
                .containsEntry("previousKey", new Document("k", 1))
                .containsEntry("until", resharded.get("reversibleUntil"));
        runShellCommand(reversible.getString("revertCommand"));
        assertThat(collection("d.invoices"))
                .containsEntry("key", new Document("k", 1))
                .doesNotContainKey("reversible");
    }
}
