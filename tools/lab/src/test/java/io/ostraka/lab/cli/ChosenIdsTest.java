package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lab reports and counts the transactions that keep chosen {@code _id}s unique. */
@NullMarked
class ChosenIdsTest {
    private static final String BY_USER = "{userId: 'hashed'}";
    private static final String BY_ID = "{_id: 'hashed'}";
    private static final String OBJECT_ID = "ObjectId('65000000000000000000#')";
    private static final String FIND = "{find: 'orders', filter: {userId: #}}\n";
    private static final String INSERT = "{insert: 'orders', documents: [{userId: #}]}\n";

    private final Path directory;

    ChosenIdsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private Path write(String file, String template) throws IOException {
        return Files.write(
                directory.resolve(file),
                IntStream.range(1_000, 2_000)
                        .mapToObj(i -> template.replace("#", String.valueOf(i)))
                        .toList());
    }

    private LabRun rank(String id, String log, String target) throws IOException {
        write("orders.json", "{_id: " + id + ", userId: #}");
        return LabRun.of(
                "--collection=shop.orders",
                "--dump=" + directory.resolve("orders.json"),
                "--queries=" + write("app.log", log),
                "--key=" + BY_USER,
                "--key=" + BY_ID,
                "--target=" + target,
                "--json");
    }

    private LabRun plan(String id, String log) throws IOException {
        write("orders.json", "{_id: " + id + ", userId: #}");
        return LabRun.of(
                "--database=shop", "--dump", directory, "--queries", write("app.log", log), "--shards=8", "--json");
    }

    /** A quarter of the operations insert and a quarter delete, which adds 2/4 + 4/4 requests on four shards. */
    @ParameterizedTest
    @CsvSource({"#, ostraka, 0.625", "#, mongodb, 0.25", OBJECT_ID + ", ostraka, 0.25"})
    void aKeyIsChargedForTheEntriesOfChosenIds(String id, String target, double load) throws IOException {
        String delete = "{delete: 'orders', deletes: [{q: {userId: #}, limit: 1}]}\n";
        LabRun run = rank(id, FIND + FIND + INSERT + delete, target);
        assertThat(run.candidate(BY_USER)).containsEntry("busiestShardLoad", load);
        assertThat(run.out().contains("uniqueIds: false")).isEqualTo(load > 0.25);
    }

    @Test
    void aKeyOfTheIdNeedsEntriesOnlyUnderACollation() throws IOException {
        String log = "{find: 'orders', filter: {_id: #}}";
        assertThat(rank("#", log, "ostraka").candidate(BY_ID)).containsEntry("busiestShardLoad", 0.25);
        assertThat(plan("#", log).out()).doesNotContain("uniqueIds");
        Files.writeString(
                directory.resolve("orders.metadata.json"), "{options: {collation: {locale: 'en'}}, indexes: []}");
        assertThat(plan("#", log).out()).contains("uniqueIds: false");
    }

    @Test
    void aLookupByIdNamesAGlobalIndexOnlyForOstraka() throws IOException {
        String log = FIND.repeat(9) + "{find: 'orders', filter: {_id: #}}";
        assertThat(rank("#", log, "ostraka").out()).contains("a global index on _id would target it");
        assertThat(rank("#", log, "mongodb").out())
                .contains("it stays broadcast")
                .doesNotContain("global index");
    }

    /** A tenth of the operations insert, each with 4 more requests, or 4 + 3 for two entries, on eight shards. */
    @ParameterizedTest
    @CsvSource({"#, already are transactions, 0.2125", OBJECT_ID + ", makes inserts and deletes transactions, 0.175"})
    void aGlobalIndexAddsAnEntryToExistingTransactions(String id, String cost, double load) throws IOException {
        Files.writeString(
                directory.resolve("orders.metadata.json"), "{indexes: [{key: {ref: 1}, name: 'r', unique: true}]}");
        LabRun run = plan(id, FIND.repeat(9) + INSERT);
        assertThat(run.json().getList("collections", Document.class).getFirst().getDouble("busiestShardLoad"))
                .isCloseTo(load, within(0.001));
        assertThat(LabRun.of(
                                "--database=shop",
                                "--dump",
                                directory,
                                "--queries",
                                directory.resolve("app.log"),
                                "--shards=8")
                        .out())
                .containsIgnoringWhitespaces(cost);
    }

    @ParameterizedTest
    @CsvSource({"#, 875", OBJECT_ID + ", 0"})
    void aTransactionThatInsertsAChosenIdSpansShards(String id, int acrossShards) throws IOException {
        String transaction = (FIND + INSERT).replace("}\n", ", lsid: {id: 1}, txnNumber: #, autocommit: false}\n");
        assertThat(plan(id, FIND.repeat(5) + transaction).json().get("transactions", Document.class))
                .containsEntry("acrossShards", acrossShards);
    }

    @Test
    @Tag("long")
    void aCollectionThatOptedOutIsNotCharged() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase admin = client.getDatabase("admin");
            for (boolean unique : List.of(true, false)) {
                String name = "orders" + unique;
                admin.runCommand(new Document("shardCollection", "shop." + name)
                        .append("key", Document.parse(BY_USER))
                        .append("uniqueIds", unique));
                client.getDatabase("shop")
                        .getCollection(name)
                        .insertMany(IntStream.range(0, 200)
                                .mapToObj(i -> new Document("_id", i).append("userId", i))
                                .toList());
                LabRun run = LabRun.of("--uri", cluster.connectionString(), "--collection=shop." + name, "--json");
                Document report = admin.runCommand(new Document("shardKeyReport", "shop." + name));
                assertThat(List.of(run.json(), report))
                        .allMatch(each -> each.toJson().contains("keeping _id unique") == unique);
            }
        }
    }
}
