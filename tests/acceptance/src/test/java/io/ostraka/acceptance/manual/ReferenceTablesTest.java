package io.ostraka.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.storage.StorageLimits;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** Generates the first table of three reference pages. Run with {@code -Dmanual.write=true} to update them. */
class ReferenceTablesTest {
    private static final Path PAGES = Path.of("../../docs/reference");
    private static final Path CONSOLE = Path.of("../../layers/console/src/main");
    private static final Pattern TABLE_BODY = Pattern.compile("(?<=---\\|\n)(\\|.*\n)+");

    /** The subject, and the class and name of its constant. */
    private static final String LIMITS = """
            A document; node.write.NewDocument; MAX_BYTES
            Nesting levels of a document; core.bson.BsonCheck; MAX_DEPTH
            A message; wire.message.FrameDecoder; MAX_BYTES
            Statements in a write command; command.request.RequestLimits; WRITE_BATCH
            The upserted `_id` values of a command; command.request.write.UpsertedIdLimit; MAX_BYTES
            A database name; core.placement.Namespace; MAX_DATABASE_BYTES
            A namespace; core.placement.Namespace; MAX_BYTES
            A sharded namespace; core.placement.Namespace; MAX_SHARDED_BYTES
            Fields in a shard key; core.placement.ShardKey; MAX_FIELDS
            Fields in an index; query.index.IndexParser; FIELDS_MAX
            Global index entries of a document; node.write.GlobalIndexChanges; MAX_DOCUMENT_ENTRIES
            Search indexes of a collection; query.search.SearchIndexChange; MAX_INDEXES
            Dynamic fields of a search index; search.DynamicFields; MAX_FIELDS
            A synonym collection; search.Synonyms; MAX_SOURCE_BYTES
            A word of a fuzzy search; search.TextQueries; MAX_FUZZY_BYTES
            Dimensions of a vector; query.search.Vectors; MAX_DIMENSIONS
            `numCandidates` of a vector search; query.search.VectorSearchParser; MAX_CANDIDATES
            Stages in a pipeline; command.request.read.AggregateRequest; MAX_STAGES
            Nested views; node.catalog.ResolvedView; DEPTH_MAX
            A regular expression; query.regex.Pattern; MAX_BYTES
            Sessions that a process remembers; command.session.Sessions; DEFAULT_MAX
            Open transactions on a member; node.transaction.Transactions; MAX_OPEN
            Members of a replica set; replicaset.ReplicaSetConfig; MAX_MEMBERS
            Voting members; replicaset.ReplicaSetConfig; MAX_VOTERS
            """;

    private record Parameter(Object value, boolean runtime) {}

    @Test
    void limitsMatchTheirConstants() throws Exception {
        List<String> rows = new ArrayList<>();
        for (String line : LIMITS.lines().toList()) {
            String[] cells = line.split("; ", -1);
            Field constant = Class.forName("io.ostraka." + cells[1]).getDeclaredField(cells[2]);
            constant.setAccessible(true);
            long value = constant.getLong(null);
            String number = String.format(Locale.ROOT, "%,d", value);
            String size = value % (1 << 20) == 0 ? (value >> 20) + " MB" : number + " bytes";
            rows.add(row(cells[0], cells[2].endsWith("BYTES") ? size : number));
        }
        check("limits.md", rows);
    }

    @Test
    void metricsMatchTheirDefinitions() throws IOException {
        Map<String, String> rows = new TreeMap<>();
        Files.readAllLines(CONSOLE.resolve("resources/io/ostraka/console/metrics.tsv")).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("\t", -1))
                .forEach(cells -> rows.put(cells[0], row("`" + cells[0] + labels(cells[1]) + "`", cells[3])));
        // A scrape would omit the metrics that have no value yet.
        Pattern.compile("(?:add\\(\\s*\"|name\\(\"ostraka_)(\\w+)\"(?:,\\s*|\\)\\.help\\()\"(.+?)\"")
                .matcher(Files.readString(CONSOLE.resolve("java/io/ostraka/console/StatusScrape.java")))
                .results()
                .forEach(metric -> rows.put(metric.group(1), row("`" + metric.group(1) + "`", metric.group(2))));
        check("metrics.md", rows.values());
    }

    private static String labels(String path) {
        List<String> names = Pattern.compile("\\$(\\w+)")
                .matcher(path)
                .results()
                .map(name -> name.group(1))
                .toList();
        return names.isEmpty() ? "" : "{" + String.join(",", names) + "}";
    }

    /** The last column is written in the page and kept. */
    @Test
    void parametersMatchTheRegistry() throws IOException {
        Map<String, Parameter> member;
        Map<String, Parameter> router;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1))) {
            member = parameters(cluster.shardConnectionString(0));
            router = parameters(cluster.connectionString());
        }
        // These depend on the machine or JVM, differ in an embedded cluster, or are read before the registry exists.
        member.put("maxConcurrentMigrations", new Parameter("1 to 4", true));
        member.put("logLevel", new Parameter(0, true));
        member.put("rocksdbOptions", new Parameter("", false));
        member.put("startupVerificationMegabytes", new Parameter(StorageLimits.DEFAULT.verifyBytes() >> 20, false));
        Map<String, Parameter> all = new TreeMap<>(router);
        all.putAll(member);
        List.of("authSchemaVersion", "featureCompatibilityVersion", "requireApiVersion")
                .forEach(all::remove);
        Files.readAllLines(Path.of("../../layers/command/src/main/resources/io/ostraka/command/admin/parameters.tsv"))
                .stream()
                .filter(line -> line.contains("\trejected"))
                .forEach(line -> all.remove(line.substring(0, line.indexOf('\t'))));

        String page = Files.readString(PAGES.resolve("parameters.md"));
        List<String> rows = new ArrayList<>();
        all.forEach((name, parameter) -> {
            Matcher meaning =
                    Pattern.compile("(?m)^\\| `" + name + "` .*\\| (.+) \\|$").matcher(page);
            String program = !router.containsKey(name) ? "mongod" : member.containsKey(name) ? "both" : "mongos";
            rows.add(row(
                    "`" + name + "`",
                    program + (parameter.runtime() ? "" : ", at startup"),
                    parameter.value() instanceof Document
                            ? ""
                            : parameter.value().toString(),
                    meaning.find() ? meaning.group(1) : "?"));
        });
        check("parameters.md", rows);
        assertThat(rows).as("Describe each parameter in the page").noneMatch(row -> row.endsWith("| ? |\n"));
    }

    private static Map<String, Parameter> parameters(String uri) {
        Map<String, Parameter> found = new TreeMap<>();
        try (MongoClient client = MongoClients.create(uri)) {
            client.getDatabase("admin")
                    .runCommand(Document.parse("{getParameter: {allParameters: true, showDetails: true}}"))
                    .forEach((name, value) -> {
                        if (value instanceof Document details
                                && details.containsKey("value")
                                && !details.containsKey("ignored")) {
                            found.put(
                                    name, new Parameter(details.get("value"), details.getBoolean("settableAtRuntime")));
                        }
                    });
        }
        return found;
    }

    private static String row(String... cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    private static void check(String name, Collection<String> rows) throws IOException {
        Path page = PAGES.resolve(name);
        String table = String.join("", rows);
        String expected = TABLE_BODY.matcher(Files.readString(page)).replaceFirst(Matcher.quoteReplacement(table));
        if (Boolean.getBoolean("manual.write")) {
            Files.writeString(page, expected);
        }
        assertThat(Files.readString(page))
                .as("The table in %s is generated: run this test with -Dmanual.write=true", name)
                .isEqualTo(expected)
                .contains(table);
    }
}
