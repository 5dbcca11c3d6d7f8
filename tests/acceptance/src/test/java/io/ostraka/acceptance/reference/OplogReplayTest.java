package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.node.OneNode;
import io.ostraka.testing.Seeds;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs generated workloads on MongoDB and on Ostraka, and restores a dump and the later oplog of each into both with mongorestore.
 * A restore must equal its source, unless the tool has the same fault from MongoDB to MongoDB.
 */
@Tag("reference")
@Timeout(3_600)
class OplogReplayTest {
    private static final Pattern RENAMES = Pattern.compile("renameCollection|\\$out|Capped:");
    private static final String DATABASE = "replay";
    private static final List<String> DATABASES = List.of(DATABASE, DATABASE + "_other");

    /** The contents by collection and kind, or the tool's error. */
    private record State(Map<String, Object> contents, String error) {}

    @TempDir
    Path directory;

    private final Map<String, Integer> counts = new TreeMap<>();
    private final Map<String, Path> dumps = new TreeMap<>();
    private final List<String> accepted = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    @Test
    void oplogsReplayInAllDirections() throws Exception {
        long seed = Seeds.fresh();
        int cases = Integer.getInteger("reference.replays", 100);
        int crashes = 0;
        try (OneNode node = new OneNode(directory.resolve("ostraka"))) {
            String ostraka = "mongodb://127.0.0.1:" + node.port() + "/?directConnection=true";
            for (int next = 0; next < cases; ) {
                try (ReferenceServers servers = new ReferenceServers(directory.resolve("mongod" + next))) {
                    while (next < cases) {
                        if (!runCase(seed + next++, servers.mongodb(false), ostraka)) {
                            crashes++;
                            break;
                        }
                    }
                }
            }
        }
        assertThat(crashes).as("%s", accepted).isLessThanOrEqualTo(cases / 10);
        Files.write(
                Path.of("target", "oplog-replay.txt"),
                Stream.of(List.of(counts.toString()), faults, accepted)
                        .flatMap(List::stream)
                        .toList());
        assertThat(faults).as("%s", counts).isEmpty();
    }

    /** Returns false if MongoDB crashed after replaying its own oplog, or at an entry that is documented to crash it. */
    private boolean runCase(long seed, String mongodb, String ostraka) throws Exception {
        Draw random = new Draw(seed);
        ReplayWorkload workload = new ReplayWorkload(random);
        List<List<String>> steps = random.list(4, 12, workload::step);
        // A real dump already contains some of the writes that its oplog repeats.
        // mongodump rejects a rename during the dump.
        long beforeRename = steps.stream()
                .takeWhile(step -> !RENAMES.matcher(step.getFirst()).find())
                .count();
        int dumpedAfter = random.percent(30) ? (int) Math.min(random.below(steps.size()), beforeRename) : 0;
        String commands = steps.stream()
                .flatMap(List::stream)
                .map(text -> text.substring(0, Math.min(text.length(), 250)))
                .collect(Collectors.joining("\n  "));
        String preserve = dumpedAfter == 0 && seed % 2 == 0 ? "--preserveUUID" : "--maintainInsertionOrder";
        State ofMongodb = record(mongodb, "mongodb", steps, dumpedAfter);
        State ofOstraka = record(ostraka, "ostraka", steps, dumpedAfter);
        State reference;
        try {
            reference = restore(mongodb, "mongodb", preserve);
        } catch (UncheckedIOException crashed) {
            accepted.add("seed " + seed + ", MongoDB to MongoDB: " + crashed.getMessage());
            return false;
        }
        State onMongodb;
        try {
            onMongodb = restore(mongodb, "ostraka", preserve);
        } catch (UncheckedIOException crashed) {
            assertThat(commands).as("seed %d: %s", seed, crashed).containsPattern("\\$out: .*timeseries");
            accepted.add("seed " + seed + ", Ostraka to MongoDB: " + crashed.getMessage());
            return false;
        }
        Map<String, State> restored = new TreeMap<>(Map.of(
                "MongoDB to Ostraka", restore(ostraka, "mongodb", preserve),
                "Ostraka to Ostraka", restore(ostraka, "ostraka", preserve),
                "Ostraka to MongoDB", onMongodb));
        restored.forEach((direction, state) -> {
            String fault = fault(state, direction.startsWith("Ostraka") ? ofOstraka : ofMongodb, reference, ofMongodb);
            String outcome;
            if (fault.isEmpty()) {
                outcome = "equal";
            } else if (!state.error.isEmpty() && !reference.error.isEmpty()) {
                outcome = "fails on MongoDB too";
            } else if (isDocumented(direction, state.error)) {
                outcome = "documented failure";
            } else {
                outcome = "fault";
                faults.add("seed " + seed + ", " + direction + ", dumped after step " + dumpedAfter + ": " + fault
                        + "\n  " + commands);
            }
            counts.merge(direction + ": " + outcome, 1, Integer::sum);
            if (!state.error.isEmpty() && !outcome.equals("fault")) {
                accepted.add("seed " + seed + ", " + direction + ", " + outcome + ": " + state.error);
            }
        });
        return true;
    }

    /** See "Replay an oplog" in docs/internals/backup.md. */
    private static boolean isDocumented(String direction, String error) {
        // mongorestore rejects these itself. MongoDB lacks such an entry if its convertToCapped has dropped the index.
        return Stream.of("missing \"expireAfterSeconds\"", "{prepareUnique true}")
                        .anyMatch(error::contains)
                || (direction.endsWith("MongoDB")
                        && Stream.of(
                                        "'convertToCapped'",
                                        "time-series collection: timeseries",
                                        "'uuid' is not a valid collection option. Options: { viewOn")
                                .anyMatch(error::contains));
    }

    private static String fault(State state, State source, State reference, State referenceSource) {
        if (!state.error.isEmpty()) {
            return state.error;
        }
        return Stream.concat(state.contents.keySet().stream(), source.contents.keySet().stream())
                .distinct()
                .filter(key -> !Objects.equals(state.contents.get(key), source.contents.get(key)))
                // The tool keeps the indexes of a renamed collection under its old name, which creates that collection.
                .filter(key -> key.endsWith("documents")
                        || (reference.error.isEmpty()
                                && Objects.equals(reference.contents.get(key), referenceSource.contents.get(key))))
                .map(key -> String.format(
                        Locale.ROOT,
                        "%s is %.600s instead of %.600s",
                        key,
                        state.contents.get(key),
                        source.contents.get(key)))
                .collect(Collectors.joining("; "));
    }

    /** Runs the workload, dumps into the directory {@code name}, and returns the final state. */
    private State record(String uri, String name, List<List<String>> steps, int dumpedAfter) throws Exception {
        try (Server server = new Server(uri, DATABASE)) {
            clear(server);
            ReplayWorkload.SETUP
                    .lines()
                    .forEach(command -> assertThat(server.run(command)).doesNotContainKey("errmsg"));
            BsonValue start = server.drain(
                            BsonDocument.parse("{find: 'oplog.rs', sort: {$natural: -1}, limit: 1, $db: 'local'}"))
                    .getArray("documents")
                    .getFirst()
                    .asDocument()
                    .get("ts");
            Path dump = Files.createTempDirectory(directory, name);
            for (int i = 0; i < steps.size(); i++) {
                for (String database : i == dumpedAfter ? DATABASES : List.<String>of()) {
                    assertThat(tool("mongodump", uri, "--db=" + database, "--out=" + dump))
                            .isEmpty();
                }
                steps.get(i).forEach(command -> server.run("{" + command + "}"));
            }
            String query = new BsonDocument("ts", new BsonDocument("$gt", start)).toJson();
            assertThat(tool(
                            "mongodump",
                            uri,
                            "--db=local",
                            "--collection=oplog.rs",
                            "--query=" + query,
                            "--out=" + name + "-oplog"))
                    .isEmpty();
            dumps.put(name, dump);
            return new State(contents(server), "");
        }
    }

    private State restore(String uri, String name, String option) throws Exception {
        try (Server server = new Server(uri, DATABASE)) {
            clear(server);
            String error = tool(
                    "mongorestore",
                    uri,
                    "--stopOnError",
                    "--drop",
                    option,
                    "--bypassDocumentValidation",
                    "--oplogReplay",
                    "--oplogFile=" + name + "-oplog/local/oplog.rs.bson",
                    dumps.get(name).toString());
            return new State(contents(server), error);
        }
    }

    private static void clear(Server server) {
        DATABASES.forEach(database -> server.run("{dropDatabase: 1, $db: '" + database + "'}"));
    }

    private static Map<String, Object> contents(Server server) {
        Map<String, Object> contents = new TreeMap<>();
        for (String database : DATABASES) {
            for (BsonDocument listed :
                    list(server, database, "listCollections: 1, filter: {name: {$not: /^(system|tmp)/}}")) {
                String name = listed.getString("name").getValue();
                String key = database + "." + name + " ";
                BsonDocument options = listed.getDocument("options");
                options.remove("temp");
                contents.put(key + "options", normalized(options));
                if (options.containsKey("viewOn")) {
                    continue;
                }
                contents.put(
                        key + "indexes",
                        list(server, database, "listIndexes: '" + name + "'").stream()
                                .map(OplogReplayTest::normalized)
                                .sorted()
                                .toList());
                List<String> documents = list(server, database, "find: '" + name + "'").stream()
                        // Buckets do not keep the order of fields.
                        .map(document -> options.containsKey("timeseries") ? normalized(document) : document.toJson())
                        .map(json -> json.length() > 1_000 ? json.substring(0, 50) + json.hashCode() : json)
                        .sorted()
                        .toList();
                if (!documents.isEmpty()) {
                    contents.put(key + "documents", documents);
                }
            }
        }
        return contents;
    }

    private static String normalized(BsonDocument document) {
        Map<String, String> fields = new TreeMap<>();
        document.forEach((name, value) -> fields.put(name, new BsonDocument("", value).toJson()));
        fields.remove("hidden", "{\"\": false}");
        return fields.toString();
    }

    private static List<BsonDocument> list(Server server, String database, String command) {
        BsonDocument reply = server.drain(BsonDocument.parse("{" + command + ", $db: '" + database + "'}"));
        // A failed restore can leave a collection unreadable. The comparison then shows the error.
        return reply.getArray("documents", new BsonArray(List.of(reply))).stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    /** Returns the line that reports a failure, or nothing. */
    private String tool(String program, String uri, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("ostraka.reference"), program).toString(), "--uri=" + uri));
        command.addAll(List.of(arguments));
        Path log = directory.resolve("tool.log");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            return process.waitFor() == 0
                    ? ""
                    : Files.readAllLines(log).stream()
                            .filter(line -> line.contains("Failed"))
                            .findFirst()
                            .orElse(Files.readString(log));
        } finally {
            process.destroyForcibly();
        }
    }
}
