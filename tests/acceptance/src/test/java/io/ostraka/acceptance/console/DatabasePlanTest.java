package io.ostraka.acceptance.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Clients;
import io.ostraka.lab.cli.LabCommand;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plans the example shop's database, and runs the script in mongosh. */
@Tag("long")
class DatabasePlanTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"--target=ostraka", "--target=mongodb", "--zone-by=region"})
    void theScriptAppliesThePlan(String option) throws IOException {
        Clients.assumePresent();
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(4))) {
            Path log = Files.writeString(
                    directory.resolve("shop.log"),
                    mongosh(console, Files.readString(Path.of("../../examples/lab/shop.js"))));
            List.of("US", "EU")
                    .forEach(zone -> console.admin.run(
                            "{addShardToZone: 'shard" + (zone.equals("US") ? 0 : 1) + "', zone: '" + zone + "'}"));
            // The second plan starts from the sharded collections of the first.
            for (int round = 0; round < 2; round++) {
                Document plan = plan(console, log, option);
                mongosh(console, script(plan));
                Object uuid = console.admin.row("shop.lines").get("uuid");
                mongosh(console, script(plan));
                assertThat(console.admin.row("shop.lines"))
                        .as("a second run copies nothing")
                        .containsEntry("uuid", uuid);
                assertThat(ConsoleCluster.list(plan, "collections"))
                        .filteredOn(collection -> collection.getBoolean("shard"))
                        .hasSizeGreaterThan(1)
                        .allSatisfy(collection -> assertThat(console.admin.row(collection.getString("namespace")))
                                .containsEntry("key", collection.get("key")));
            }
            assertThat(console.client.getDatabase("shop").getCollection("lines").countDocuments())
                    .isEqualTo(15_000);
            assertThat(ConsoleCluster.list(console.admin.run("{listShards: 1}"), "shards")
                            .getFirst())
                    .containsEntry("tags", List.of("US"));
        }
    }

    @Test
    void zonesStayApartOnFewerShardsThanPlanned() throws IOException {
        Clients.assumePresent();
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(3))) {
            console.admin.run("{shardCollection: 'shop.leader', key: {region: 1, n: 1}}");
            console.admin.run("{shardCollection: 'shop.member', key: {region: 1, n: 1}, colocateWith: 'shop.leader'}");
            console.admin.run("{shardCollection: 'shop.other', key: {n: 1}}");
            var shop = console.client.getDatabase("shop");
            StringBuilder queries = new StringBuilder();
            for (String name : List.of("member", "other")) {
                List<Document> documents = new Random(1)
                        .ints(1_500, 0, 1_000_000)
                        .mapToObj(n -> new Document("region", n % 3 == 0 ? "EU" : "US").append("n", n))
                        .toList();
                documents.forEach(filter -> queries.append(new Document("find", name)
                                .append("filter", filter)
                                .toJson())
                        .append('\n'));
                shop.getCollection(name).insertMany(documents);
            }
            Path log = Files.writeString(directory.resolve("shop.log"), queries);
            String script = script(plan(console, log, "--zone-by=region"));

            console.admin.run("{addShardToZone: 'shard2', zone: 'EU'}");
            assertThat(Clients.mongoshFile(console.cluster.connectionString(), script)
                            .output())
                    .contains("Zone US has no shard");
            assertThat(console.admin.row("shop.other")).containsEntry("key", new Document("n", 1));
            console.admin.run("{removeShardFromZone: 'shard2', zone: 'EU'}");

            assertThat(mongosh(console, script)).doesNotContain("in no zone");
            assertThat(ConsoleCluster.list(console.admin.run("{listShards: 1}"), "shards"))
                    .extracting(shard -> shard.get("tags"))
                    .containsExactly(List.of("EU"), List.of("US"), List.of("US"));
            assertThat(plan(console, log, "--zone-by=region").getString("zoneAdvice"))
                    .startsWith("The script does not divide member");

            shop.getCollection("other").insertOne(new Document("region", "CH"));
            assertThat(mongosh(console, script)).contains("shop.other are in no zone");
        }
    }

    @Test
    void theScriptGivesAnEmptyClusterTheSameLayout() throws IOException {
        Clients.assumePresent();
        try (ConsoleCluster console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2))) {
            Path log = Files.writeString(directory.resolve("shop.log"), mongosh(console, """
                    const shop = db.getSiblingDB("shop");
                    const many = (count, each) => Array.from({length: count}, (_, i) => each(i));
                    shop.createCollection("users", {validator: {email: {$in: [/@/]}}});
                    shop.users.createIndex({email: 1}, {unique: true, collation: {locale: "en", strength: 2}});
                    shop.users.insertMany(many(1500, i => ({_id: i, email: i + "@example.com"})));
                    shop.createCollection("projects", {collation: {locale: "fr"}});
                    shop.projects.createIndex({tenant: 1, slug: 1}, {unique: true, collation: {locale: "simple"}});
                    shop.projects.insertMany(many(1500, i => ({tenant: i % 499, slug: i})));
                    shop.createCollection("metrics", {timeseries: {timeField: "t", metaField: "host"}});
                    shop.metrics.insertMany(many(1500, i => ({t: new Date(i * 1000), host: i % 199})));
                    print(many(199, i => `{find: "users", filter: {_id: ${7 * i}}}
                      {find: "projects", filter: {tenant: ${2 * i}}} {find: "metrics", filter: {host: ${i}}}`).join("\\n"));
                    """));
            String describe = """
                    for (const name of ["users", "projects", "metrics"]) print(EJSON.stringify([
                      db.getSiblingDB("shop").getCollectionInfos({name})[0].options,
                      db.getSiblingDB("shop")[name].getIndexes().sort((a, b) => a.name.localeCompare(b.name)),
                      db.getSiblingDB("config").collections.findOne({_id: "shop." + name}).key]));
                    """;
            String fromUnsharded = script(plan(console, log, "--target=ostraka"));
            String layout = mongosh(console, fromUnsharded + "\n" + describe);
            assertThat(layout).contains("\"global\":true", "timeseries", "validator");
            String fromSharded = script(plan(console, log, "--target=ostraka"));

            for (String script : List.of(fromUnsharded, fromSharded)) {
                console.client.getDatabase("shop").drop();
                mongosh(console, script);
                assertThat(mongosh(console, script + "\n" + describe)).isEqualTo(layout);
            }

            console.client.getDatabase("shop").drop();
            console.client.getDatabase("shop").createCollection("metrics");
            assertThat(Clients.mongoshFile(console.cluster.connectionString(), fromUnsharded)
                            .output())
                    .contains("shop.metrics exists with another type");
        }
    }

    private static Document plan(ConsoleCluster console, Path log, String option) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = LabCommand.run(
                List.of(
                        "--database=shop",
                        "--uri=" + console.cluster.connectionString(),
                        "--queries=" + log,
                        "--shards=8",
                        "--json",
                        option),
                new PrintWriter(out),
                new PrintWriter(err),
                false);
        assertThat(code).as(err.toString()).isZero();
        return Document.parse(out.toString());
    }

    private static String script(Document plan) {
        return String.join("\n", plan.getList("script", String.class));
    }

    private static String mongosh(ConsoleCluster console, String script) {
        Clients.Ran ran = Clients.mongoshFile(console.cluster.connectionString(), script);
        assertThat(ran.exitCode()).as(ran.output()).isZero();
        return ran.output();
    }
}
