package io.ostraka.acceptance.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code docs/reference/commands.md} says what the tables hold. Run with {@code -Dcompatibility.write=true} to write it anew.
 */
@ExtendWith(SharedCluster.class)
class CompatibilityTest {
    private static final Map<String, String> TITLES = Map.of(
            "filters", "Filter operators",
            "projections", "Projection operators",
            "metadata", "`$meta` keywords",
            "updates", "Update operators",
            "modifiers", "Modifiers of `$push`",
            "stages", "Aggregation stages",
            "accumulators", "Accumulators",
            "windows", "Window operators (in addition to accumulators)",
            "expressions", "Expressions");

    private static final Path DOCUMENT = Path.of("../..", "docs/reference/commands.md");

    @TempDir
    Path folder;

    @Test
    void theDocumentSaysWhatTheTablesHold(SharedCluster shared) throws IOException {
        String generated = generate(commands(shared.client()), memberCommands(), shardCommands());
        if (Boolean.getBoolean("compatibility.write")) {
            Files.writeString(DOCUMENT, generated);
        }
        assertThat(Files.readString(DOCUMENT))
                .as("docs/reference/commands.md is generated: run this test with -Dcompatibility.write=true")
                .isEqualTo(generated);
    }

    private TreeSet<String> memberCommands() {
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            return commands(client);
        }
    }

    private static TreeSet<String> shardCommands() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.shardConnectionString(0))) {
            return commands(client);
        }
    }

    private static TreeSet<String> commands(MongoClient client) {
        Document reply = client.getDatabase("admin").runCommand(new Document("listCommands", 1));
        TreeSet<String> names =
                new TreeSet<>(reply.get("commands", Document.class).keySet());
        names.removeIf(name -> name.startsWith("_"));
        return names;
    }

    private static String generate(TreeSet<String> router, TreeSet<String> member, TreeSet<String> shard)
            throws IOException {
        Map<String, TreeSet<String>> documented = lists("/mongodb-8.0-names.txt");
        Map<String, TreeSet<String>> reasons = lists("/mongodb-8.0-reasons.txt");
        StringBuilder text = new StringBuilder();
        text.append(
                        "# Commands and operators\n\n<!-- Generated: run CompatibilityTest with -Dcompatibility.write=true. -->\n\n")
                .append("Unsupported names return an error; the tables say why.\n");
        // Routers and members both have it if test commands are enabled, which they are not in the shared cluster.
        router.add("configureFailPoint");
        TreeSet<String> commands = new TreeSet<>(router);
        commands.addAll(member);
        commands.addAll(shard);
        TreeSet<String> own = lists("/ostraka-commands.txt").get("own");
        assertThat(without(commands, documented.get("commands")))
                .as("Commands that MongoDB 8.0 does not document. Classify each in ostraka-commands.txt")
                .containsExactlyInAnyOrderElementsOf(lists("/ostraka-commands.txt").values().stream()
                        .flatMap(TreeSet::stream)
                        .toList());
        section(text, "MongoDB's commands", without(commands, own), documented.get("commands"), reasons);
        text.append("\n## Ostraka's own commands\n\n").append(names(own)).append("\n\n## Where commands run\n");
        text.append("\nOnly on `mongod`: ")
                .append(names(without(member, router)))
                .append("\n\nOnly on the members of a shard: ")
                .append(names(without(without(shard, member), router)))
                .append("\n\nOnly on `mongos`: ")
                .append(names(without(without(router, member), shard)))
                .append("\n");
        Map<String, Collection<String>> words = new LinkedHashMap<>();
        words.put("filters", FilterParser.names());
        words.put("projections", Projection.names());
        words.put(
                "metadata",
                Arrays.stream(Metadata.values()).map(Metadata::word).sorted().toList());
        words.put("updates", UpdateParser.names());
        words.put("modifiers", UpdateParser.pushClauses());
        words.put("stages", Pipeline.names());
        words.put("accumulators", AccumulatorKind.names());
        words.put("windows", Pipeline.windowOperators());
        words.put("expressions", ExpressionParser.names());
        words.forEach((kind, here) -> {
            section(text, TITLES.get(kind), here, documented.get(kind), reasons);
            TreeSet<String> unexplained = without(documented.get(kind), here);
            reasons.values().forEach(unexplained::removeAll);
            assertThat(unexplained)
                    .as("%s that are missing without a reason", kind)
                    .isEmpty();
        });

        return text.toString();
    }

    private static void section(
            StringBuilder text,
            String title,
            Collection<String> here,
            TreeSet<String> documented,
            Map<String, TreeSet<String>> reasons) {
        text.append("\n## ").append(title).append("\n\n").append(names(here)).append("\n");
        TreeSet<String> missing = without(documented, here);
        if (missing.isEmpty()) {
            return;
        }
        text.append("\n| Unsupported | Reason |\n|---|---|\n");
        reasons.forEach((reason, all) -> {
            TreeSet<String> explained = new TreeSet<>(missing);
            explained.retainAll(all);
            row(text, explained, reason);
            missing.removeAll(explained);
        });
        row(text, missing, "not implemented");
    }

    private static void row(StringBuilder text, TreeSet<String> names, String reason) {
        if (!names.isEmpty()) {
            text.append("| ").append(names(names)).append(" | ").append(reason).append(" |\n");
        }
    }

    private static TreeSet<String> without(Collection<String> all, Collection<String> those) {
        TreeSet<String> left = new TreeSet<>(all);
        left.removeAll(those);
        return left;
    }

    private static String names(Collection<String> names) {
        List<String> quoted = new ArrayList<>();
        names.forEach(name -> quoted.add("`" + name + "`"));
        return String.join(" ", quoted);
    }

    /** Lists of names by heading: a line that ends with a colon, and names below it. */
    private static Map<String, TreeSet<String>> lists(String resource) throws IOException {
        Map<String, TreeSet<String>> lists = new LinkedHashMap<>();
        try (InputStream in = CompatibilityTest.class.getResourceAsStream(resource)) {
            TreeSet<String> list = new TreeSet<>();
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                if (line.endsWith(":")) {
                    list = new TreeSet<>();
                    lists.put(line.substring(0, line.length() - 1), list);
                } else {
                    list.addAll(List.of(line.trim().split(" +")));
                }
            }
        }
        return lists;
    }
}
