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
import org.bson.Document;
import org.junit.jupiter.api.Tag;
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
                Document plan = Document.parse(out.toString());
                mongosh(console, String.join("\n", plan.getList("script", String.class)));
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

    private static String mongosh(ConsoleCluster console, String script) {
        Clients.Ran ran = Clients.mongoshFile(console.cluster.connectionString(), script);
        assertThat(ran.exitCode()).as(ran.output()).isZero();
        return ran.output();
    }
}
