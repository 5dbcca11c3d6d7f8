package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static io.ostraka.acceptance.console.ConsoleCluster.list;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the costs of query shapes and tenants, and runs the commands that come with them. */
@NullMarked
class QueryAdviceTest {
    private static ConsoleCluster console;

    @BeforeAll
    static void start() throws IOException {
        console = ConsoleCluster.withUsers(ClusterSettings.DEFAULT.withShards(2), true);
        console.admin.run("{balancerStop: 1}");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static List<Document> shapes(String command, String namespace) {
        return list(console.admin.run(new Document(command, 1)), "shapes").stream()
                .filter(shape -> shape.get("ns").equals(namespace)
                        && !shape.get("command").equals("insert"))
                .toList();
    }

    private static void runShellCommand(String command) {
        console.admin.run(command.replaceFirst("^db.adminCommand\\((.*)\\)$", "$1"));
    }

    @Test
    void laterBatchesAddToTheTimeOfTheirQueryButNotToItsCount() {
        MongoCollection<Document> collection = console.shard("export", "k");
        collection.insertMany(documents(200, i -> i));
        try (MongoCursor<Document> cursor =
                collection.find(Document.parse("{n: {$gte: 0}}")).batchSize(10).iterator()) {
            List<String> commands = List.of("clusterTraffic", "broadcastQueries");
            List<Long> firstBatch = commands.stream()
                    .map(command -> shapes(command, "d.export").getFirst().getLong("totalMicros"))
                    .toList();

            assertThat(cursor).toIterable().hasSize(200);

            for (int i = 0; i < commands.size(); i++) {
                List<Document> shapes = shapes(commands.get(i), "d.export");
                assertThat(shapes).hasSize(1);
                assertThat(shapes.getFirst()).containsEntry("command", "find").containsEntry("count", 1L);
                assertThat(shapes.getFirst().getLong("totalMicros")).isGreaterThan(firstBatch.get(i));
            }
        }
    }

    @Test
    void aTenantHasTheTimeOfItsShapeAndACommandThatRejectsIt() {
        console.client.getDatabase("saas").getCollection("c").insertMany(documents(20, i -> i % 2));
        console.admin.run("{configureTenants: 'saas', field: 'k'}");
        try (MongoClient client = console.connectAs("guilty")) {
            MongoCollection<Document> collection = client.getDatabase("saas").getCollection("c");
            assertThat(collection.find(new Document("k", 1)).batchSize(4)).hasSize(10);

            Document tenant =
                    list(console.admin.run("{tenantStats: 'saas'}"), "tenants").getFirst();
            Document shape = tenant.get("costliestShape", Document.class);
            assertThat(tenant.get("micros"))
                    .isEqualTo(shape.get("micros"))
                    .isEqualTo(shapes("clusterTraffic", "saas.c").getFirst().get("totalMicros"));
            assertThat(list(new Admin(client).run("{tenantStats: 'saas'}"), "tenants"))
                    .as("a user who may not list operations")
                    .isNotEmpty()
                    .noneMatch(each -> each.containsKey("costliestShape"));

            runShellCommand(shape.getString("rejectCommand"));
            assertThat(console.overview("rejections").getFirst()).containsEntry("count", 0L);
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(() -> collection.find(new Document("k", 1)).iterator())
                        .hasMessageContaining("QueryRejectedBySettings");
            }
            assertThat(collection.find(new Document("k", 0))).hasSize(10);
            Document rejection = console.overview("rejections").getFirst();
            assertThat(rejection)
                    .containsEntry("count", 3L)
                    .containsEntry("ns", "saas.c")
                    .containsEntry("filter", "{k: ?}")
                    .containsEntry("revert", shape.get("revertCommand"));

            runShellCommand(rejection.getString("revert"));
            assertThat(console.overview("rejections")).isEmpty();
            assertThat(collection.find(new Document("k", 1))).hasSize(10);
        }
    }

    @Test
    void anUnshardedCollectionIsNotReportedAsMissing() {
        console.client.getDatabase("d").createCollection("plain");

        assertThat(console.admin.refusal("{chunkMap: 'd.plain'}")).isEqualTo(ErrorCode.NAMESPACE_NOT_SHARDED.number());
    }

    @Test
    @Tag("long")
    void keysWithCloseScoresAreCalledLevel() {
        Random random = new Random(1);
        MongoCollection<Document> collection = console.client.getDatabase("d").getCollection("twins");
        // The index leaves only keys that start with the same random field.
        collection.createIndex(Document.parse("{a: 1, b: 1}"), new IndexOptions().unique(true));
        collection.insertMany(IntStream.range(0, 2_000)
                .mapToObj(i -> new Document("a", random.nextLong()).append("b", random.nextLong()))
                .toList());

        Document report = console.admin.run("{shardKeyReport: 'd.twins'}");

        List<Document> candidates = list(report, "candidates");
        assertThat(candidates)
                .as("%s", candidates.stream().map(each -> each.get("score")).toList())
                .map(each -> each.get("levelWithBest"))
                .startsWith(false, true);
        assertThat(report.getList("recommendation", String.class).get(1)).startsWith("It is level with {");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void theGlobalIndexOfABroadcastEndsIt(boolean hasOrdinaryIndex) {
        Clients.assumePresent();
        MongoCollection<Document> collection = console.shard("lookup\"" + hasOrdinaryIndex, "k");
        String namespace = collection.getNamespace().getFullName();
        collection.insertMany(documents(200, i -> i));
        if (hasOrdinaryIndex) {
            collection.createIndex(new Document("n", 1), new IndexOptions().name("byNumber"));
        }
        assertThat(collection.find(new Document("n", 5))).hasSize(1);

        Clients.Ran ran = Clients.mongoshFile(
                console.cluster.connectionString(0),
                shapes("broadcastQueries", namespace).getFirst().getString("globalIndexCommand"));

        assertThat(ran.exitCode()).as(ran.output()).isZero();
        assertThat(collection.find(new Document("n", 5))).hasSize(1);
        assertThat(shapes("broadcastQueries", namespace)).isEmpty();
    }

    @Test
    @Tag("long")
    void aMissingIndexNamesOnlyTheShapesThatScan() {
        MongoCollection<Document> collection = console.shard("people", "k");
        collection.insertMany(IntStream.range(0, 5_000)
                .mapToObj(i -> new Document("_id", i).append("k", i).append("n", i))
                .toList());
        Document byNumber = new Document("n", 4_999);
        Document increment = Document.parse("{$inc: {visits: 1}}");

        Document problem = console.awaitProblem("missingIndex", "", () -> {
            collection.find(byNumber).first();
            collection.updateMany(byNumber, increment);
            collection.updateOne(Document.parse("{n: {$in: [4999]}}"), increment);
            collection.findOneAndUpdate(byNumber, increment);
            collection.deleteOne(new Document("n", -1));
            collection.countDocuments(byNumber);
            console.client.getDatabase("d").runCommand(new Document("count", "people").append("query", byNumber));
            collection.find(new Document("_id", 4_999).append("n", 4_999)).first();
            collection
                    .find(new Document("_id", 1))
                    .projection(new Document("n", 1))
                    .first();
        });

        List<String> hashes = problem.getList("queryShapeHashes", String.class);
        assertThat(shapes("clusterTraffic", "d.people"))
                .hasSize(9)
                .allSatisfy(shape -> assertThat(hashes.contains(shape.getString("queryShapeHash")))
                        .as("%s", shape)
                        .isEqualTo(!shape.getString("filter").startsWith("{_id")));
    }
}
