package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.AccessCluster.code;
import static io.ostraka.acceptance.security.AccessCluster.createUser;
import static io.ostraka.acceptance.security.AccessCluster.run;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Awaiting;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two databases differ only in a field that their views remove, so their views must return the same sequences. */
class ViewOrderTest {
    private static final int ROWS = 24;
    private static final List<String> DATABASES = List.of("a", "b");
    // Both put half of the rows on each shard, because search scores depend on a shard's statistics.
    private static final Map<String, IntUnaryOperator> PINS = Map.of("a", n -> n * 7 % ROWS, "b", n -> ROWS - 1 - n);
    private static final String SEARCH = "{$search: {text: {path: 'words', query: 'red'}}}";
    private static final String NEAREST =
            "{$vectorSearch: {index: 'vectors', path: 'at', queryVector: [0, 0], exact: true, limit: 99}}";
    private static final Map<String, String> VIEWS = Map.ofEntries(
            Map.entry("searched", ranked(SEARCH, "{n: 1}")),
            Map.entry("searchedNoId", ranked(SEARCH, "{n: 1, _id: 0}")),
            Map.entry("nearest", ranked(NEAREST, "{n: 1}")),
            Map.entry("nearestNoId", ranked(NEAREST, "{n: 1, _id: 0}")),
            Map.entry(
                    "text",
                    ranked("{$match: {$text: {$search: 'red'}}}, {$sort: {s: {$meta: 'textScore'}}}", "{n: 1}")),
            Map.entry("near", ranked("{$geoNear: {near: [0, 0], distanceField: 'd'}}", "{n: 1, _id: 0}")),
            Map.entry("measured", "'series', pipeline: [{$unset: 'pin'}]"),
            Map.entry("masked", "'rows', pipeline: [{$unset: 'pin'}]"),
            Map.entry("listed", "'rows', pipeline: [{$project: {_id: 0, n: 1, tenant: 1, day: 1}}]"),
            Map.entry("ranged", "'rows', pipeline: [{$match: {pin: {$gte: 0}}}, {$unset: 'pin'}]"),
            Map.entry(
                    "either",
                    "'rows', pipeline: [{$match: {$or: [{pin: {$gt: 9}}, {n: {$gte: 0}}]}}, {$unset: 'pin'}]"),
            Map.entry("keyed", "'byPin', pipeline: [{$unset: 'pin'}]"),
            Map.entry("roles", "'rows', pipeline: [{$set: {pin: {$size: '$$USER_ROLES'}}}, {$unset: 'pin'}]"),
            Map.entry("acme", "'rows', pipeline: [{$match: {tenant: 'acme'}}]"),
            Map.entry("united", "'absent', pipeline: [{$unionWith: 'rows'}, {$unset: 'pin'}]"),
            Map.entry("nested", "'absent', pipeline: [{$unionWith: 'inner'}, {$unset: 'pin'}]"),
            Map.entry("sorted", "'rows', pipeline: [{$sort: {pin: 1}}, {$unset: 'pin'}]"),
            Map.entry(
                    "totals",
                    "'rows', pipeline: [{$match: {pin: {$gte: 0}}}, {$group: {_id: '$n', n: {$max: '$n'}}}]"));

    private static AccessCluster cluster;

    record Server(String host, MongoClient reader) {}

    private static final List<Server> SERVERS = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new AccessCluster(directory, List.of("s0", "s1"));
        for (String host : List.of(cluster.member, cluster.router)) {
            MongoClient root = cluster.client(host, "root");
            for (String db : DATABASES) {
                if (host.equals(cluster.router)) {
                    shardByPin(root, db);
                }
                fill(root, db);
            }
            createUser(root, "reader", "[{role: 'views', db: 'a'}, {role: 'views', db: 'b'}]");
            SERVERS.add(new Server(host, cluster.client(host, "reader")));
        }
    }

    private static String ranked(String stages, String projection) {
        return String.format(Locale.ROOT, "'byPin', pipeline: [%s, {$project: %s}]", stages, projection);
    }

    private static void shardByPin(MongoClient root, String db) {
        run(root, String.format(Locale.ROOT, "{enableSharding: '%s', primaryShard: 's0', $db: 'admin'}", db));
        run(root, String.format(Locale.ROOT, "{shardCollection: '%s.byPin', key: {pin: 1}, $db: 'admin'}", db));
        run(
                root,
                String.format(Locale.ROOT, "{moveRange: '%s.byPin', min: {pin: 12}, toShard: 's1', $db: 'admin'}", db));
    }

    private static void fill(MongoClient root, String db) {
        run(
                root,
                String.format(
                        Locale.ROOT,
                        "{create: 'series', timeseries: {timeField: 'time', metaField: 'pin'}, $db: '%s'}",
                        db));
        for (String name : List.of("rows", "byPin", "series")) {
            root.getDatabase(db)
                    .getCollection(name)
                    .insertMany(IntStream.range(0, ROWS)
                            .mapToObj(n -> new Document("_id", new ObjectId(String.format(Locale.ROOT, "%024x", n)))
                                    .append("n", n)
                                    .append("tenant", "acme")
                                    .append("day", n % 2)
                                    .append("time", Instant.EPOCH)
                                    .append("words", n % 2 == 1 ? "red red" : "red blue")
                                    .append("at", List.of(n % 2 == 1 ? 1.0 : 2.0, 0.0))
                                    .append("pin", PINS.get(db).applyAsInt(n)))
                            .toList());
        }
        for (String key : List.of("{tenant: 1, pin: 1}", "{day: 1, pin: 1}", "{pin: 1}", "{n: 1}")) {
            root.getDatabase(db).getCollection("rows").createIndex(Document.parse(key));
        }
        for (String key : List.of("{tenant: 1}", "{words: 'text'}", "{at: '2d'}")) {
            root.getDatabase(db).getCollection("byPin").createIndex(Document.parse(key));
        }
        run(root, String.format(Locale.ROOT, """
                {createSearchIndexes: 'byPin', $db: '%s', indexes: [
                  {definition: {mappings: {fields: {words: {type: 'string'}}}}},
                  {name: 'vectors', type: 'vectorSearch',
                   definition: {fields: [{type: 'vector', path: 'at', numDimensions: 2, similarity: 'euclidean'}]}}]}
                """, db));
        Awaiting.await(
                () -> root.getDatabase(db).getCollection("byPin").listSearchIndexes().into(new ArrayList<>()).stream()
                        .allMatch(index -> index.getBoolean("queryable")));
        run(
                root,
                String.format(
                        Locale.ROOT,
                        "{create: 'inner', viewOn: 'rows', pipeline: [{$match: {tenant: 'acme'}}], $db: '%s'}",
                        db));
        VIEWS.forEach((name, view) ->
                run(root, String.format(Locale.ROOT, "{create: '%s', viewOn: %s, $db: '%s'}", name, view, db)));
        List<String> privileges = VIEWS.keySet().stream()
                .map(name -> String.format(
                        Locale.ROOT, "{resource: {db: '%s', collection: '%s'}, actions: ['find']}", db, name))
                .toList();
        run(
                root,
                String.format(
                        Locale.ROOT, "{createRole: 'views', privileges: %s, roles: [], $db: '%s'}", privileges, db));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    static List<Server> servers() {
        return SERVERS;
    }

    private static List<Document> rows(Server server, String db, String command) {
        return run(server.reader, String.format(Locale.ROOT, "{%s, $db: '%s'}", command, db))
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class);
    }

    private static List<Integer> pins(Server server, String view) {
        return rows(server, "a", "find: '" + view + "'").stream()
                .map(row -> PINS.get("a").applyAsInt(row.getInteger("n")))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("servers")
    void theOrderOfResultsDoesNotDependOnARemovedField(Server server) {
        List<String> reads = List.of(
                "find: 'V'",
                "find: 'V', filter: {tenant: 'acme'}",
                "find: 'V', filter: {tenant: 'acme'}, projection: {_id: 0, n: 1}, skip: 2, limit: 3",
                "find: 'V', filter: {$or: [{day: 0}, {n: 3}]}",
                "find: 'V', filter: {day: {$in: [0, 1]}}",
                "find: 'V', sort: {day: 1}, limit: 5",
                "find: 'V', filter: {tenant: 'acme'}, sort: {day: -1}",
                "find: 'V', hint: {$natural: -1}",
                "aggregate: 'V', cursor: {}, pipeline: [{$match: {tenant: 'acme'}}, {$group: {_id: 0, n: {$push: '$n'}}}]",
                "aggregate: 'V', cursor: {}, pipeline: [{$group: {_id: '$day', n: {$first: '$n'}}}, {$sort: {_id: 1}}]",
                "aggregate: 'acme', cursor: {}, pipeline: [{$match: {n: 0}}, {$lookup: {from: 'V', localField: 'tenant',"
                        + " foreignField: 'tenant', as: 'all'}}, {$project: {all: 1}}]");
        for (String view : List.of("masked", "listed", "ranged", "either", "keyed", "roles", "united", "nested")) {
            for (String read : reads) {
                String command = read.replace("'V'", "'" + view + "'");
                assertThat(rows(server, "a", command))
                        .as(command)
                        .isNotEmpty()
                        .isEqualTo(rows(server, "b", command))
                        .allSatisfy(row -> assertThat(row.keySet())
                                .isSubsetOf("_id", "n", "tenant", "day", "time", "words", "at", "all"));
            }
            assertThat(run(
                            server.reader,
                            String.format(Locale.ROOT, "{count: '%s', query: {tenant: 'acme'}, $db: 'a'}", view)))
                    .containsEntry("n", ROWS);
        }
    }

    @ParameterizedTest
    @MethodSource("servers")
    void equalScoresAndDistancesDoNotFollowTheShardKey(Server server) {
        List<Integer> oddFirst = IntStream.range(0, ROWS)
                .boxed()
                .sorted(Comparator.comparing(n -> n % 2 == 0))
                .toList();
        SoftAssertions.assertSoftly(softly -> {
            for (String view : List.of("searched", "searchedNoId", "nearest", "nearestNoId", "text", "near")) {
                for (String db : DATABASES) {
                    softly.assertThat(numbers(server, db, "find: '" + view + "'"))
                            .as(view)
                            .isEqualTo(oddFirst);
                    softly.assertThat(numbers(server, db, "find: '" + view + "', skip: 10, limit: 4"))
                            .as(view)
                            .isEqualTo(oddFirst.subList(10, 14));
                }
                String union = String.format(
                        Locale.ROOT,
                        "aggregate: 'acme', cursor: {}, pipeline: [{$match: {n: -1}}, {$unionWith: '%s'}]",
                        view);
                softly.assertThat(numbers(server, "a", union)).as(view).isEqualTo(oddFirst);
            }
        });
    }

    private static List<Integer> numbers(Server server, String db, String command) {
        return rows(server, db, command).stream()
                .map(row -> row.getInteger("n"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("servers")
    void measurementsDoNotFollowARemovedMetaField(Server server) {
        for (String read : List.of("find: 'measured'", "find: 'measured', sort: {time: 1}")) {
            assertThat(numbers(server, "a", read)).as(read).hasSize(ROWS).isEqualTo(numbers(server, "b", read));
        }
    }

    @ParameterizedTest
    @MethodSource("servers")
    void distinctValuesDoNotFollowARemovedField(Server server) {
        for (String view : List.of("ranged", "keyed", "searched", "measured")) {
            String command = "{distinct: '%s', key: 'n', $db: '%s'}";
            assertThat(run(server.reader, String.format(Locale.ROOT, command, view, "a"))
                            .getList("values", Integer.class))
                    .as(view)
                    .hasSize(ROWS)
                    .isEqualTo(run(server.reader, String.format(Locale.ROOT, command, view, "b"))
                            .get("values"));
        }
    }

    @ParameterizedTest
    @MethodSource("servers")
    void groupsDoNotFollowTheIndexThatFoundTheirDocuments(Server server) {
        List<Integer> pins = pins(server, "totals");
        assertThat(pins).hasSize(ROWS).isNotEqualTo(pins.stream().sorted().toList());
    }

    @ParameterizedTest
    @MethodSource("servers")
    void aViewCanSortByARemovedField(Server server) {
        assertThat(pins(server, "sorted")).hasSize(ROWS).isSorted();
    }

    @ParameterizedTest
    @MethodSource("servers")
    void anIndexOfVisibleFieldsNeedsNoSort(Server server) {
        assertThat(run(server.reader, "{explain: {find: 'masked', filter: {n: {$gt: 3}}}, $db: 'a'}")
                        .toJson())
                .contains("n_1")
                .doesNotContain("SORT");
    }

    @ParameterizedTest
    @MethodSource("servers")
    void onlyTheIdIndexCanBeHinted(Server server) {
        for (String hint : List.of("'_id_'", "{_id: 1}")) {
            assertThat(rows(server, "a", "find: 'masked', hint: " + hint)).hasSize(ROWS);
        }
        assertThat(code(server.reader, "{find: 'masked', hint: {pin: 1}, $db: 'a'}"))
                .isEqualTo(13);
        assertThat(code(server.reader, "{find: 'listed', hint: '_id_', min: {_id: 1}, $db: 'a'}"))
                .isNotZero();
    }
}
