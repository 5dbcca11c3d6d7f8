package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plans a database from a directory of exports and a log. */
class PlanTest {
    private static final int DOCUMENTS = 1_500;

    @TempDir
    static Path directory;

    private static void write(String file, int count, IntFunction<String> line) throws IOException {
        Files.write(
                directory.resolve(file),
                IntStream.range(0, count).mapToObj(line).toList());
    }

    @BeforeAll
    static void export() throws IOException {
        Random random = new Random(1);
        write(
                "orders.json",
                DOCUMENTS,
                i -> "{_id: " + i + ", region: '" + (i % 4 == 0 ? "EU" : "US") + "', userId: '"
                        + new UUID((random.nextLong() & ~0xf000L) | 0x4000, Long.MIN_VALUE) + "'}");
        write("lines.csv", DOCUMENTS, i -> i == 0 ? "orderId,sku" : i / 2 + "," + i % 7);
        write("payments.json", DOCUMENTS, i -> "{order: " + i + "}");
        write("users.json", DOCUMENTS, i -> "{_id: " + i + ", email: '" + i + "@example.com'}");
        write("rates.json", 5, i -> "{_id: " + i + "}");
        write("system.buckets.metrics.bson", 0, _ -> "");
        write("app.log", 200, i -> """
    {aggregate: 'orders', pipeline: [{$match: {_id: #}}, {$lookup: {from: 'lines', localField: '_id', foreignField: 'orderId', as: 'l'}}]}
    {update: 'orders', updates: [{q: {_id: #}, u: {$inc: {n: 1}}}], lsid: {id: 1}, txnNumber: #, autocommit: false}
    {insert: 'payments', documents: [{order: #}], lsid: {id: 1}, txnNumber: #, autocommit: false}
    {find: 'users', filter: {_id: #}}
    {find: 'users', filter: {_id: #}}
    {find: 'users', filter: {email: '#@example.com'}}
    """.replace("#", String.valueOf(7 * i)) + (i % 20 == 0 ? "{insert: 'users'}" : ""));
    }

    private static LabRun plan(String option) {
        return LabRun.of(
                "--database=shop",
                "--dump",
                directory,
                "--queries",
                directory.resolve("app.log"),
                "--shards=8",
                "--json",
                option);
    }

    private static Document collection(LabRun run, String name) {
        return run.json().getList("collections", Document.class).stream()
                .filter(each -> each.get("namespace").equals("shop." + name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    @Tag("long")
    void samplingNoiseDoesNotChangeTheCostOfAGlobalIndex(@TempDir Path dump) throws IOException {
        Files.writeString(
                dump.resolve("users.metadata.json"), "{indexes: [{key: {email: 1}, name: 'e', unique: true}]}");
        for (int seed = 0; seed < 12; seed++) {
            List<Integer> ids = IntStream.range(0, DOCUMENTS).boxed().toList();
            int first = seed * DOCUMENTS;
            Files.write(
                    dump.resolve("users.json"),
                    ids.stream()
                            .map(i -> "{_id: " + (first + i) + ", email: '" + i + "@example.com'}")
                            .toList());
            Path log = Files.write(
                    dump.resolve("app.log"),
                    ids.stream()
                            .map(i -> "{find: 'users', filter: {_id: " + (first + i) + "}}")
                            .toList());
            LabRun run = LabRun.of(
                    "--database=shop", "--dump", dump, "--queries", log, "--shards=3", "--target=ostraka", "--json");
            assertThat(collection(run, "users"))
                    .as("seed %d", seed)
                    .containsEntry("key", new Document("_id", "hashed"))
                    .containsEntry("globalUniqueIndexes", true);
        }
    }

    @Test
    void choosesKeysTogether() {
        LabRun run = plan("--target=ostraka");
        assertThat(collection(run, "lines"))
                .containsEntry("key", new Document("orderId", "hashed"))
                .containsEntry("colocateWith", "shop.orders");
        assertThat(collection(run, "payments"))
                .containsEntry("key", new Document("order", "hashed"))
                .containsEntry("colocateWith", "shop.orders");
        assertThat(collection(run, "users").getList("globalIndexes", Document.class))
                .extracting(index -> index.get("key"))
                .containsExactly(new Document("email", 1));
        assertThat(collection(run, "rates")).containsEntry("shard", false);
        assertThat(run.json().getList("unplanned", Document.class))
                .singleElement()
                .asString()
                .contains("shop.metrics", "use --uri");
        assertThat(run.json())
                .containsEntry("transactions", Document.parse("{total: 200, acrossShards: 0, withoutColocation: 175}"));
        assertThat(run.json().getString("zoneAdvice")).contains("--zone-by region", "EU (2 of the shards)");
    }

    @Test
    void usesOnlyTheFeaturesOfMongoDb() {
        LabRun run = plan("--target=mongodb");
        assertThat(run.out()).doesNotContain("colocateWith", "global");
        assertThat(collection(run, "users").getList("queryChanges", String.class))
                .singleElement()
                .asString()
                .startsWith("find {email: ?} (33%");
    }

    @Test
    void leavesOutAZonedCollectionThatNeedsAGlobalIndex(@TempDir Path dump) throws IOException {
        Files.copy(directory.resolve("orders.json"), dump.resolve("orders.json"));
        Files.copy(directory.resolve("orders.json"), dump.resolve("users.json"));
        Files.writeString(
                dump.resolve("users.metadata.json"), "{indexes: [{key: {userId: 1}, name: 'u', unique: true}]}");

        LabRun run = LabRun.of("--database=shop", "--dump", dump, "--target=ostraka", "--zone-by=region", "--json");

        assertThat(collection(run, "orders")).containsKey("zones");
        assertThat(collection(run, "users")).containsEntry("shard", false);
        assertThat(run.json().getString("zoneAdvice"))
                .contains("does not divide users: its index {userId: 1}", "{zone: ");
    }

    @Test
    void putsTheZoneFieldFirst() {
        Document orders = collection(plan("--zone-by=region"), "orders");
        assertThat(orders.get("key", Document.class).keySet()).containsExactly("region", "_id");
        assertThat(orders.getList("zones", Document.class))
                .extracting(zone -> zone.get("zone"))
                .containsExactly("EU", "US");
    }

    @ParameterizedTest
    @CsvSource({"--verify, 2", "--collection=a.b, 2", "--zone-by=email, 1", "--time=typo, 1"})
    void rejectsOptionsThatCannotApply(String option, int exitCode) {
        assertThat(plan(option).exitCode()).isEqualTo(exitCode);
    }
}
