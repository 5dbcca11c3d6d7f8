package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Modules;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Finds the options that MongoDB accepts, by trying every known field name in every command, and compares them with
 * {@code mongodb-8.0-options.txt}. The result is written to {@code target}; {@link AcceptedOptionsTest} checks Ostraka
 * against the recorded one.
 */
@Tag("reference")
@Timeout(3_600)
class OptionProbeTest {
    static final String RECORDED = "mongodb-8.0-options.txt";
    private static final String HEADER = """
        # The options that MongoDB 8.0 accepts, found by OptionProbeTest: the server, the position, and each option with a value
        # of its type. Options that every command accepts are listed only for ping. The value is null if none was found.""";
    private static final Pattern WRONG_TYPE = Pattern.compile("(\\w+)' is the wrong type");
    private static final List<String> VALUES = List.of(
            "false",
            "true",
            "1",
            "NumberLong(1)",
            "'a'",
            "{}",
            "[]",
            "Timestamp(1,1)",
            "UUID('00000000-0000-4000-8000-000000000001')");

    @Test
    void recordedOptionsAreThoseOfMongoDb(@TempDir Path directory) throws IOException {
        List<String> found = new ArrayList<>(HEADER.lines().toList());
        try (ReferenceServers servers = new ReferenceServers(directory);
                Server router = new Server(servers.mongodb(true), "d")) {
            router.run("{enableSharding: 'd', primaryShard: '@shard0', $db: 'admin'}");
            String host = router.run("{getShardMap: 1, $db: 'admin'}")
                    .getDocument("map")
                    .getString(router.shards().getFirst())
                    .getValue();
            try (Server shard = new Server("mongodb://" + host.substring(host.indexOf('/') + 1), "d")) {
                Set<String> names = knownNames();
                names.addAll(namesSentToShard(router, shard));
                names.remove("$maxTimeMS"); // MongoDB knows this name only to reject it.
                found.addAll(probe("router", router, names));
                found.addAll(probe("member", shard, names));
            }
        }
        Files.write(Path.of("target", RECORDED), found);
        // The names in a shard's log vary, so a run can find fewer options than are recorded.
        assertThat(eachOption(found)).hasSizeGreaterThan(500).isSubsetOf(eachOption(OptionPosition.lines(RECORDED)));
    }

    private static List<String> eachOption(List<String> lines) {
        return lines.stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" \\| ", -1))
                .flatMap(cells ->
                        Stream.of(cells[2].split(" ", -1)).map(option -> cells[0] + " " + cells[1] + " " + option))
                .toList();
    }

    @Test
    void ostrakaKnowsEveryServerParameter(@TempDir Path directory) throws IOException {
        try (ReferenceServers servers = new ReferenceServers(directory);
                EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1))) {
            assertThat(unknownParameters(servers.mongodb(true), cluster.connectionString()))
                    .isEmpty();
            assertThat(unknownParameters(servers.mongodb(false), cluster.shardConnectionString(0)))
                    .isEmpty();
        }
    }

    /** Leaves out the parameters that only MongoDB's own tests use. */
    private static List<String> unknownParameters(String mongodb, String ostraka) throws IOException {
        try (Server theirs = new Server(mongodb, "admin");
                Server ours = new Server(ostraka, "admin")) {
            return theirs.run("{getParameter: {allParameters: true, showDetails: true}}").entrySet().stream()
                    .filter(field -> field.getValue() instanceof BsonDocument details
                            && details.containsKey("settableAtRuntime"))
                    .map(Map.Entry::getKey)
                    .filter(name ->
                            !name.matches("(failpoint|featureFlag|test|spTest|aws|unsupportedDangerous|bsonTest).*"))
                    .filter(name ->
                            !ours.run("{getParameter: 1, '" + name + "': 1}").containsKey(name))
                    .toList();
        }
    }

    private static List<String> probe(String role, Server server, Set<String> names) throws IOException {
        Set<String> generic = options(OptionPosition.parse("{ping: 1, '?': 1}"), server, names)
                .keySet();
        List<String> lines = new ArrayList<>();
        for (OptionPosition position : OptionPosition.all()) {
            Set<String> candidates = new TreeSet<>(names);
            if (position.isTopLevel() && !position.command().containsKey("ping")) {
                candidates.removeAll(generic);
            }
            String options = options(position, server, candidates).entrySet().stream()
                    .map(option -> option.getKey() + "=" + option.getValue())
                    .collect(Collectors.joining(" "));
            if (!options.isEmpty()) {
                lines.add(role + " | " + position.text() + " | " + options);
            }
        }
        return lines;
    }

    private static Map<String, String> options(OptionPosition position, Server server, Set<String> names) {
        Set<String> candidates = new TreeSet<>(names);
        candidates.removeIf(name ->
                position.text().contains(" " + name + ":") || position.text().contains("{" + name + ":"));
        if (!position.checksNames(server)) {
            return typeChecked(position, server, candidates);
        }
        Map<String, String> options = new TreeMap<>();
        candidates.removeIf(position.isUnknown(server, BsonBoolean.FALSE));
        for (String name : candidates) {
            options.put(
                    name,
                    VALUES.stream()
                            .filter(value -> position.parses(server, name, OptionPosition.value(value)))
                            .findFirst()
                            .orElse("null"));
        }
        return options;
    }

    /** Where MongoDB ignores unknown names, finds its options by their type errors, which come one at a time. */
    private static Map<String, String> typeChecked(OptionPosition position, Server server, Set<String> names) {
        Map<String, String> options = new TreeMap<>();
        BsonDocument wrong = new BsonDocument();
        names.stream()
                .filter(name -> !name.startsWith("$") && !Fields.isGeneric(name))
                .forEach(name -> wrong.put(name, new BsonMinKey()));
        wrong.remove("lock"); // MinKey is true, and unlocking right after fsync can crash MongoDB.
        while (true) {
            Matcher error = WRONG_TYPE.matcher(server.run(position.with(wrong))
                    .getString("errmsg", new BsonString(""))
                    .getValue());
            if (!error.find() || wrong.remove(error.group(1)) == null) {
                return options;
            }
            options.put(error.group(1), "null");
        }
    }

    /** Returns the field names in a shard's log after the router has run every command. */
    private static Set<String> namesSentToShard(Server router, Server shard) throws IOException {
        Set<String> names = new TreeSet<>();
        Pattern key = Pattern.compile("\\\\\"([$\\w]+)\\\\\":");
        shard.run("{profile: 0, slowms: -1}");
        router.run("{shardCollection: 'd.c', key: {_id: 'hashed'}, $db: 'admin'}");
        for (OptionPosition position : OptionPosition.all()) {
            router.run(position.with(new BsonDocument()));
        }
        for (var line : shard.run("{getLog: 'global', $db: 'admin'}").getArray("log")) {
            String entry = new BsonDocument("", line).toJson();
            if (entry.contains("Slow query")) {
                key.matcher(entry).results().forEach(match -> names.add(match.group(1)));
            }
        }
        shard.run("{profile: 0, slowms: 100}");
        return names;
    }

    /** Returns the listed names, the options of the Node.js driver, and the fields that Ostraka reads. */
    private static Set<String> knownNames() throws IOException {
        Set<String> names = new TreeSet<>();
        OptionPosition.lines("option-names.txt").forEach(line -> names.addAll(List.of(line.split(" "))));
        collect(Path.of("node_modules/mongodb/src"), "(?m)^  ([$\\w]+)\\?:", names);
        for (String module : List.of("command", "security", "node", "sharding", "router")) {
            collect(
                    Path.of(Modules.directory(module), "src/main/java"),
                    "(?:fields\\s*\\.\\w+\\(|\\(fields, )\"([$\\w]+)\"",
                    names);
        }
        return names;
    }

    private static void collect(Path directory, String regex, Set<String> names) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                pattern.matcher(Files.readString(file)).results().forEach(match -> names.add(match.group(1)));
            }
        }
    }
}
