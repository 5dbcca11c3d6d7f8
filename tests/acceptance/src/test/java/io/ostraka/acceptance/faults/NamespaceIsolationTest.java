package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.query.timeseries.TimeSeries;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Runs every client command against every kind of namespace, alone and beside a DDL operation, and checks that no other
 * collection changes. Only the full size runs all cases; {@code ostraka.seed} draws the sample of the others. The property
 * {@code ostraka.case} selects cases by a regular expression.
 */
@Timeout(value = 3, unit = TimeUnit.HOURS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("scaled")
class NamespaceIsolationTest {
    private static final String WORK = "work";
    private static final Set<String> INTERNAL = Set.of("admin", "config", "local");
    private static final List<String> KINDS = List.of(
            "plain",
            "capped",
            "clustered",
            "view",
            "series",
            "system.buckets.series",
            "missing",
            "system.buckets.missing",
            "system.js",
            "system.views",
            "system.profile",
            "system.resharding.x");
    private static final List<String> TRACKED_KINDS = List.of("sharded", "moved", "system.buckets.shardedSeries");

    enum Endpoint {
        MEMBER,
        ROUTER,
        CONFIG_SERVER
    }

    /** Commands that run in turn, possibly beside a DDL operation on the same target. */
    private record Case(
            Namespace target, List<CommandTemplate> commands, Optional<CommandTemplate> beside, boolean shardedPeer) {
        Stream<CommandTemplate> all() {
            return Stream.concat(commands.stream(), beside.stream());
        }

        @Override
        public String toString() {
            return target + " " + (commands.size() == 1 ? commands.getFirst() : "reads")
                    + beside.map(ddl -> " beside " + ddl).orElse(" alone") + (shardedPeer ? ", sharded peer" : "");
        }
    }

    @TempDir
    Path directory;

    private final long seed = TestSize.seed(1);
    private final Random random = new Random(seed);
    private final List<String> failures = new ArrayList<>();
    private InspectedDeployment deployment;
    private MongoClient client;

    @ParameterizedTest
    @EnumSource
    void noCommandChangesAnotherCollection(Endpoint endpoint) throws IOException {
        try (InspectedDeployment started = new InspectedDeployment(directory, endpoint != Endpoint.MEMBER);
                MongoClient direct = ClusterByHand.direct(started.first().address())) {
            deployment = started;
            client = endpoint == Endpoint.ROUTER ? started.client() : direct;
            createBystanders();
            System.out.println("ostraka.seed=" + seed);
            List<Case> cases = cases(endpoint);
            Collections.shuffle(cases, random);
            cases.removeIf(each -> !(endpoint + " " + each).matches(System.getProperty("ostraka.case", ".*")));
            cases.stream()
                    .limit(
                            endpoint == Endpoint.MEMBER
                                    ? TestSize.of(60, 600, cases.size())
                                    : TestSize.of(10, 100, cases.size()))
                    .forEach(this::check);
            assertThat(failures).as("seed %d", seed).isEmpty();
        }
    }

    private List<Case> cases(Endpoint endpoint) throws IOException {
        List<CommandTemplate> templates = CommandTemplate.of(
                endpoint == Endpoint.ROUTER
                        ? deployment.commands()
                        : deployment.first().monitored().dispatcher().table());
        List<Case> cases = new ArrayList<>();
        for (Namespace target : targets(endpoint)) {
            List<List<CommandTemplate>> groups = new ArrayList<>();
            groups.add(templates.stream().filter(each -> !each.writes()).toList());
            templates.stream()
                    .filter(each -> each.writes() && !isRepair(each, target, endpoint))
                    .forEach(each -> groups.add(List.of(each)));
            for (List<CommandTemplate> group : groups) {
                cases.add(new Case(target, group, Optional.empty(), false));
                if (endpoint == Endpoint.ROUTER && group.getFirst().text().contains("peer")) {
                    cases.add(new Case(target, group, Optional.empty(), true));
                }
                if (target.database().equals(WORK)) {
                    templates.stream()
                            .filter(each -> each.mark().equals("ddl"))
                            .forEach(ddl -> cases.add(new Case(target, group, Optional.of(ddl), false)));
                }
            }
        }
        return cases;
    }

    /** An operator may edit the documents of some internal collections, and drop the settings. */
    private static boolean isRepair(CommandTemplate command, Namespace target, Endpoint endpoint) {
        boolean documents = command.mark().equals("documents");
        return switch (NamespaceKind.of(target)) {
            case SETTINGS -> documents || command.text().contains("{drop");
            case IDENTITY -> documents;
            case SHARDING -> documents && endpoint != Endpoint.ROUTER;
            default -> false;
        };
    }

    /** The internal targets are those that the servers have created, so a new one is covered. */
    private Set<Namespace> targets(Endpoint endpoint) {
        Set<Namespace> targets = new TreeSet<>();
        deployment
                .collections()
                .map(CollectionEntry::namespace)
                .filter(name -> INTERNAL.contains(name.database()))
                .forEach(targets::add);
        Stream.of("oplog.rs", "system.replset", "startup_log")
                .forEach(name -> targets.add(new Namespace("local", name)));
        if (endpoint != Endpoint.CONFIG_SERVER) {
            KINDS.forEach(kind -> targets.add(new Namespace(WORK, kind)));
        }
        if (endpoint == Endpoint.ROUTER) {
            TRACKED_KINDS.forEach(kind -> targets.add(new Namespace(WORK, kind)));
        }
        return targets;
    }

    private void createBystanders() {
        deployment.createDatabase("elsewhere");
        Stream.of("plain", "series", "capped", "view", "sharded", "moved")
                .forEach(kind -> create("elsewhere", kind, kind));
        deployment.run("admin", "{createRole: 'role', privileges: [], roles: []}");
        deployment.run("admin", "{createUser: 'user', pwd: 'password', roles: []}");
        deployment.run("admin", "{setDefaultRWConcern: 1, defaultReadConcern: {level: 'local'}}");
        try (ClientSession session = deployment.client().startSession()) {
            session.withTransaction(() -> deployment
                    .client()
                    .getDatabase("elsewhere")
                    .getCollection("sharded")
                    .updateMany(session, new Document(), Updates.set("m", 1)));
        }
    }

    private void create(String database, String name, String kind) {
        String options = switch (kind) {
            case "capped", "system.profile" -> ", capped: true, size: 100000";
            case "clustered" -> ", clusteredIndex: {key: {_id: 1}, unique: true}";
            case "series", "shardedSeries" -> ", timeseries: {timeField: 't', metaField: 'm'}";
            case "view" -> ", viewOn: 'bystander'";
            default -> "";
        };
        deployment.run(database, "{create: '" + name + "'" + options + "}");
        if (kind.equals("view") || kind.equals("system.profile")) {
            return;
        }
        String namespace = "'" + database + "." + name + "'";
        deployment.run(database, "{createIndexes: '" + name + "', indexes: [{key: {_id: 1, k: 1}, name: 'k'}]}");
        if (deployment.isSharded() && kind.startsWith("sharded")) {
            String key = kind.equals("sharded") ? "_id" : "m";
            deployment.run("admin", "{shardCollection: " + namespace + ", key: {" + key + ": 1}}");
            deployment.run(
                    "admin",
                    "{moveRange: " + namespace + ", min: {" + key + ": 5}, max: {" + key
                            + ": MaxKey}, toShard: 'shard1'}");
        } else if (deployment.isSharded() && kind.equals("moved")) {
            deployment.run("admin", "{moveCollection: " + namespace + ", toShard: 'shard1'}");
        }
        deployment
                .client()
                .getDatabase(database)
                .getCollection(name)
                .insertMany(IntStream.range(0, 10)
                        .mapToObj(i -> new Document("_id", i)
                                .append("k", i)
                                .append("m", i)
                                .append("t", Instant.parse("2030-01-01T00:00:00Z"))
                                .append("from", name))
                        .toList());
    }

    private void reset(Case test) {
        deployment.run(WORK, "{dropDatabase: 1}");
        deployment.run("elsewhere", "{drop: 'fresh'}");
        deployment.createDatabase(WORK);
        deployment.run(WORK, "{drop: 'system.profile'}");
        create(WORK, "bystander", "plain");
        create(WORK, "peer", test.shardedPeer ? "sharded" : "plain");
        String kind = TimeSeries.behind(test.target).orElse(test.target).collection();
        if (!test.target.database().equals(WORK)) {
            InspectedDeployment.code(client, test.target.database(), "{drop: 'fresh'}");
        } else if (!Set.of("missing", "system.views", "system.resharding.x").contains(kind)) {
            create(WORK, kind, kind);
        }
        awaitIdle(test);
    }

    private void awaitIdle(Case test) {
        assertThatCode(() -> Awaiting.await(
                        Duration.ofMinutes(4), () -> deployment.unfinished().isEmpty()))
                .as(() -> test + " left " + deployment.unfinished() + " after " + failures)
                .doesNotThrowAnyException();
    }

    private void check(Case test) {
        reset(test);
        Map<String, Set<String>> before = deployment.contents();
        List<Integer> codes = run(test);
        awaitIdle(test);
        Map<String, Set<String>> after = deployment.contents();
        List<String> problems = new ArrayList<>();
        if (codes.contains(ErrorCode.INTERNAL_ERROR.number())) {
            problems.add(
                    "InternalError from " + test.all().toList().get(codes.indexOf(ErrorCode.INTERNAL_ERROR.number())));
        }
        List<CommandTemplate> applied = IntStream.range(0, codes.size())
                .filter(i -> codes.get(i) == 0
                        || (test.beside.isPresent()
                                && test.all().toList().get(i).mark().equals("documents")))
                .mapToObj(test.all().toList()::get)
                .filter(CommandTemplate::writes)
                .toList();
        for (String name : before.keySet()) {
            if (INTERNAL.contains(Namespace.parse(name).database())) {
                compareInternal(name, before, after, problems);
            } else if (applied.stream().noneMatch(command -> mayChange(command, test.target, name))
                    && !before.get(name).equals(after.get(name))) {
                problems.add(name + " became " + after.get(name));
            }
        }
        after.keySet().stream()
                .filter(name -> !before.containsKey(name)
                        && !name.matches("config\\..*|admin.system.version|\\w+\\.fresh|work\\.(missing|system.views)"))
                .forEach(name -> problems.add(name + " appeared"));
        if (applied.stream().noneMatch(NamespaceIsolationTest::mayRemoveDocuments)
                && !documents(after).containsAll(documents(before))) {
            problems.add("documents were lost");
        }
        if (deployment.isSharded()) {
            deployment
                    .run("admin", "{checkMetadataConsistency: 1, checkIndexes: true}")
                    .get("cursor", Document.class)
                    .getList("firstBatch", Document.class)
                    .forEach(found -> problems.add(found.toJson()));
        }
        if (!problems.isEmpty()) {
            failures.add(test + " replied " + new LinkedHashSet<>(codes) + ": " + problems + "\n");
            LoggerFactory.getLogger(getClass()).error("Failed case: {}", failures.getLast());
        }
    }

    /** Starts the commands after a random number of the DDL operation's writes, and returns all error codes. */
    private List<Integer> run(Case test) {
        long start = deployment.writes() + random.nextInt(1 << random.nextInt(deployment.isSharded() ? 6 : 3));
        Optional<CompletableFuture<Integer>> ddl = test.beside.map(command -> CompletableFuture.supplyAsync(
                () -> command.run(client, test.target, WORK), Thread.ofPlatform()::start));
        while (ddl.isPresent() && !ddl.get().isDone() && deployment.writes() < start) {
            LockSupport.parkNanos(100_000);
        }
        List<Integer> codes = new ArrayList<>();
        assertThatCode(() -> {
                    test.commands.forEach(command -> codes.add(command.run(client, test.target, WORK)));
                    ddl.ifPresent(result -> codes.add(result.join()));
                })
                .as(() -> test + " after " + failures)
                .doesNotThrowAnyException();
        return codes;
    }

    private static boolean mayChange(CommandTemplate command, Namespace target, String name) {
        return switch (command.name()) {
            case "dropDatabase" -> name.startsWith(target.database() + ".");
            case "movePrimary" -> false;
            default ->
                name.equals(TimeSeries.behind(target).orElse(target).toString())
                        || (name.equals(WORK + ".peer") && command.text().matches(".*@w.*peer.*"));
        };
    }

    private static boolean mayRemoveDocuments(CommandTemplate command) {
        return command.mark().equals("documents")
                || command.text().matches(".*(drop:|dropDatabase|dropTarget|\\$out|\\$merge).*");
    }

    private static List<String> documents(Map<String, Set<String>> contents) {
        return contents.entrySet().stream()
                .filter(entry ->
                        entry.getKey().startsWith(WORK + ".") || entry.getKey().equals("elsewhere.fresh"))
                .flatMap(entry -> entry.getValue().stream())
                .filter(line -> line.startsWith("{"))
                .toList();
    }

    /** An internal collection keeps its options, its indexes and every document that is not about the test's database. */
    private static void compareInternal(
            String name, Map<String, Set<String>> before, Map<String, Set<String>> after, List<String> problems) {
        List<String> uuids = before.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(WORK + "."))
                .flatMap(entry -> entry.getValue().stream())
                .filter(line -> line.startsWith("uuid "))
                .map(line -> line.substring("uuid ".length()))
                .toList();
        Set<String> now = after.getOrDefault(name, Set.of());
        before.get(name).stream()
                .filter(line -> !now.contains(line)
                        && !line.contains('"' + WORK)
                        && uuids.stream().noneMatch(line::contains))
                .forEach(line -> problems.add(name + " lost " + line));
        now.stream()
                .filter(line ->
                        line.matches("(index|options) .*") && !before.get(name).contains(line))
                .forEach(line -> problems.add(name + " gained " + line));
    }
}
