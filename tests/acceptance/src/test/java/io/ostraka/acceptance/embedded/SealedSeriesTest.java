package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CountOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives a time series that is sealed at random moments, and one that never is, the same writes and compares their answers. */
class SealedSeriesTest {
    private static final List<String> METADATA = List.of(
            "m: {h: 0, r: 'a'},",
            "m: {h: 1, r: 'a'},",
            "m: {r: 'b', h: 2},",
            "m: {h: 2.0, r: 'b'},",
            "m: 'text',",
            "m: null,",
            "");
    private static final String WRITES = """
delete: NAME, deletes: [{q: {FILTER, _id: {$mod: [3, 0]}}, limit: 0}]
delete: NAME, deletes: [{q: {'m.h': 1, t: {$lt: TIME}}, limit: 0}]
update: NAME, updates: [{q: {FILTER}, u: {$inc: {n: 1}, $unset: {s: 1}}, multi: true}]
update: NAME, updates: [{q: {_id: NUMBER}, u: {$set: {t: TIME, m: {h: 0, r: 'a'}}}, upsert: true}]
update: NAME, updates: [{q: {_id: NUMBER}, u: {$set: {s: 'LARGE'}}}]
insert: NAME, documents: [{_id: NUMBER, t: TIME}]
""";
    private static final String FILTERS = """
t: {$gte: TIME}
t: {$gt: TIME, $lte: TIME}, 'm.h': {$in: [0, 2]}
m: {h: 1, r: 'a'}, t: {$lt: TIME}
m: {$in: ['text', null]}
m: {$exists: false}
            'm.h': 2
            'm.r': 'a', 'm.h': 0
'm.h': {$type: 'double'}
'm.r': {$ne: 'a'}, v: {$gt: NUMBER}
v: {$lte: NUMBER}, s: {$in: ['s1', null]}
v: null
'v.a': {$gte: NUMBER}
n: {$gte: NUMBER, $lt: NUMBER}
$or: [{s: /2/}, {'m.h': 1}]
$expr: {$gt: ['$v', '$n']}
""";
    private static final String QUERIES = """
{$sort: {_id: -1}}
{$sort: {n: 1, _id: 1}}, {$project: {v: 1}}
{$count: 'n'}
{$sort: {v: -1, _id: 1}}, {$limit: 150}
{$sort: {v: 1, _id: 1}}, {$skip: 60}, {$limit: 9}
{$sort: {t: -1}}, {$limit: 7}, {$project: {_id: 0, t: 1}}
{$sort: {m: -1, t: -1}}, {$project: {_id: 0, t: 1}}
{$sort: {'m.r': 1, t: -1}}, {$group: {_id: '$m.r', t: {$first: '$t'}}}, {$sort: {_id: 1}}
{$sort: {m: 1, t: 1}}, {$group: {_id: '$m.r', t: {$last: '$t'}}}, {$sort: {_id: 1}}
{$group: {_id: '$m.r', t: {$bottom: {sortBy: {t: -1}, output: '$t'}}}}, {$sort: {_id: 1}}
{$group: {_id: {s: '$s', r: '$m.r'}, a: {$sum: '$v'}, b: {$max: '$v'}, c: {$min: '$v'}, d: {$avg: '$n'}}}, {$sort: {_id: 1}}
{$group: {_id: {$dateTrunc: {date: '$t', unit: 'second', binSize: 35}}, n: {$sum: 1}}}, {$sort: {_id: 1}}
{$group: {_id: '$m.r', a: {$max: '$v.a'}, b: {$sum: {$cond: [{$gt: ['$v', '$n']}, '$n', 0]}}}}, {$sort: {_id: 1}}
{$group: {_id: {$type: '$v'}, n: {$sum: {$add: ['$n', 1]}}}}, {$sort: {_id: 1}}
""";

    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static MongoDatabase database;
    private static final List<MongoClient> SHARDS = new ArrayList<>();

    private final Random random = new Random(0);
    private final List<String> metadata = new ArrayList<>(METADATA);
    private int inserted;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
        client = MongoClients.create(cluster.connectionString());
        new Admin(client).run("{balancerStop: 1}");
        new Admin(client).run("{enableSharding: 'series', primaryShard: 'shard0'}");
        database = client.getDatabase("series");
        for (int shard = 0; shard < cluster.shards(); shard++) {
            SHARDS.add(MongoClients.create(cluster.shardConnectionString(shard)));
            new Admin(SHARDS.getLast()).run("{setParameter: 1, timeSeriesSealingEnabled: false}");
        }
    }

    @AfterAll
    static void stop() {
        SHARDS.forEach(MongoClient::close);
        client.close();
        cluster.close();
    }

    @BeforeEach
    void create() {
        both("drop: NAME");
        both("create: NAME, timeseries: {timeField: 't', metaField: 'm'}");
        both("createIndexes: NAME, indexes: [{key: {n: 1}, name: 'n'}]");
    }

    private static void both(String command) {
        List<BsonDocument> replies = Stream.of("'sealed'", "'loose'")
                .map(name -> {
                    BsonDocument reply = database.runCommand(
                            BsonDocument.parse("{" + command.replace("NAME", name) + "}"), BsonDocument.class);
                    reply.keySet().retainAll(Set.of("n", "nModified", "values", "valid"));
                    return reply;
                })
                .toList();
        assertThat(replies.getFirst()).as(command).isEqualTo(replies.getLast()).doesNotContainValue(BsonBoolean.FALSE);
    }

    private static void seal() {
        SHARDS.stream()
                .map(shard -> shard.getDatabase("series"))
                .filter(own -> own.listCollectionNames().into(new ArrayList<>()).contains("sealed"))
                .forEach(own -> own.runCommand(new Document("compact", "sealed")));
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String fill(String template) {
        return Pattern.compile("TIME|NUMBER|LARGE")
                .matcher(template.replace("FILTER", pick(FILTERS.lines().toList())))
                .replaceAll(match -> switch (match.group()) {
                    case "TIME" -> "{\\$date: " + time(random.nextInt(inserted)) + "}";
                    case "NUMBER" -> Integer.toString(random.nextInt(inserted));
                    default -> "x".repeat(9_000);
                });
    }

    private static long time(int position) {
        return 1_700_000_000_000L + position * 1_000L;
    }

    private void insert(int count) {
        List<String> documents = new ArrayList<>();
        while (documents.size() < count) {
            int id = inserted++;
            int number = random.nextInt(inserted);
            String value = random.nextInt(8) > 0
                    ? "v: " + number + pick(List.of(",", ".25,"))
                    : pick(List.of("", "v: null,", "v: 'high',", "v: [1, 99999],", "v: {a: " + number + "},"));
            documents.add("{_id: " + id + ", " + pick(metadata) + value + " t: {$date: "
                    + time(random.nextInt(30) == 0 ? number : id) + "}, n: " + id + ", s: 's" + id % 4 + "'}");
        }
        both("insert: NAME, documents: " + documents);
    }

    private static List<String> answer(ClientSession session, String name, String stages) {
        return database.getCollection(name, RawBsonDocument.class)
                .aggregate(
                        session,
                        BsonArray.parse("[" + stages + "]").stream()
                                .map(BsonValue::asDocument)
                                .toList())
                .map(RawBsonDocument::toJson)
                .into(new ArrayList<>());
    }

    private void compare(ClientSession session) {
        for (String query : QUERIES.lines().toList()) {
            String stages = fill((random.nextInt(4) == 0 ? "" : "{$match: {FILTER}}, ") + query);
            assertThat(answer(session, "sealed", stages)).as(stages).isEqualTo(answer(session, "loose", stages));
        }
    }

    private void compare() {
        try (ClientSession session = client.startSession()) {
            compare(session);
        }
        both("validate: NAME");
        both(fill("distinct: NAME, key: 'm.r', query: {FILTER}"));
        both(fill("count: NAME, query: {FILTER}, skip: 3"));
    }

    private void writeAndCompare(int rounds, int batch) {
        insert(batch);
        seal();
        try (ClientSession past = client.startSession(
                ClientSessionOptions.builder().snapshot(true).build())) {
            compare(past);
            for (int round = 0; round < rounds; round++) {
                insert(1 + random.nextInt(batch));
                for (int i = 0; i < 4; i++) {
                    both(fill(pick(WRITES.lines().toList())));
                }
                if (random.nextBoolean()) {
                    seal();
                }
                compare();
            }
            compare(past);
        }
    }

    @Test
    void sealingChangesNoAnswer() {
        writeAndCompare(4, 200);
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void sealingChangesNoAnswerInLongHistories(int seed) {
        random.setSeed(seed);
        writeAndCompare(8, seed * seed * 150);
    }

    @Test
    void seriesAreSkippedByTheirKeys() {
        insert(200);
        seal();
        metadata.addAll(List.of("m: {h: 1, r: 'c'},", "m: {h: [2, 3], r: ['a']},", "m: {h: 9, r: 'A'},"));
        insert(40);
        try (ClientSession session = client.startSession()) {
            for (String filter : List.of("'m.h': 2", "'m.r': 'a'", "'m.r': 'c'", "m: 'text'")) {
                for (int direction : List.of(1, -1)) {
                    String stages = "{$match: {" + filter + "}}, {$sort: {t: " + direction
                            + "}}, {$limit: 200}, {$sort: {_id: 1}}";
                    assertThat(answer(session, "sealed", stages))
                            .as(stages)
                            .isNotEmpty()
                            .isEqualTo(answer(session, "loose", stages));
                }
            }
        }
        both("count: NAME, query: {'m.r': 'B'}, collation: {locale: 'en', strength: 2}");
    }

    @Test
    void aTimeIndexDoesNotOrderTheMeasurementsOfOneSeries() {
        both("createIndexes: NAME, indexes: [{key: {t: 1}, name: 't'}]");
        insert(200);
        seal();
        assertThat(database.getCollection("sealed")
                        .find(new Document("m.h", 1))
                        .sort(new Document("t", 1))
                        .explain()
                        .toJson())
                .contains("COLUMN_SCAN");
    }

    @Test
    void aHintOfTheAbsentTimeIndexScansColumns() {
        both("collMod: NAME, expireAfterSeconds: 1500000000");
        insert(200);
        seal();
        var hinted = database.getCollection("sealed").find().hintString("t_1");
        assertThat(hinted.explain().toJson()).contains("COLUMN_SCAN");
        assertThat(hinted.map(each -> each.getDate("t")).into(new ArrayList<>()))
                .hasSize(200)
                .isSorted();
    }

    @Test
    void elementsOfMetadataArraysAreFound() {
        metadata.addAll(List.of("m: ['text', 'other'],", "m: [],"));
        insert(200);
        seal();
        for (int pass = 0; pass < 2; pass++) {
            MongoCollection<Document> series = database.getCollection("sealed");
            Document filter = new Document("m", "other");
            assertThat(series.countDocuments(filter))
                    .isPositive()
                    .isEqualTo(series.countDocuments(filter, new CountOptions().hintString("m_1_t_1")));
            both("validate: NAME");
            both("dropIndexes: NAME, index: 'm_1_t_1'");
            both("createIndexes: NAME, indexes: [{key: {m: 1, t: 1}, name: 'm_1_t_1'}]");
        }
    }

    @Test
    void expiryEmitsEventsAndSealingDoesNot() {
        insert(100);
        try (var events = database.getCollection("sealed").watch().cursor()) {
            seal();
            assertThat(database.getCollection("sealed").aggregate(List.of(Document.parse("{$sample: {size: 9}}"))))
                    .hasSize(9)
                    .doesNotHaveDuplicates();
            both("collMod: NAME, expireAfterSeconds: 1");
            SHARDS.forEach(shard -> new Admin(shard).run("{setParameter: 1, ttlMonitorSleepSecs: 1}"));
            for (int i = 0; i < inserted; i++) {
                assertThat(events.next().getOperationTypeString()).isEqualTo("delete");
            }
        }
        seal();
        assertThat(database.getCollection("sealed").find()).isEmpty();
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {"m", "m.h"})
    void aChunkBoundaryCanDivideABlock(String field) {
        insert(900);
        Admin admin = new Admin(client);
        String key = "{'" + field + "': 1, t: 1}";
        String middle = "{'" + field + "': " + (field.equals("m") ? "{h: 1, r: 'a'}" : "1") + ", t: {$date: "
                + time(450) + "}}";
        database.getCollection("sealed").createIndex(Document.parse(key));
        seal();
        admin.run("{shardCollection: 'series.sealed', key: " + key + "}");
        admin.run("{split: 'series.sealed', middle: " + middle + "}");
        admin.run("{moveChunk: 'series.sealed', find: " + middle + ", to: 'shard1', _waitForDelete: "
                + field.equals("m") + "}");
        compare();
        seal();
        compare();
        admin.run("{reshardCollection: 'series.sealed', key: {'m.r': 1}, numInitialChunks: 2}");
        seal();
        compare();
    }

    @Tag("long")
    @Test
    void measurementsChangeTheirTimeDuringMigrations() {
        insert(600);
        Admin admin = new Admin(client);
        database.getCollection("sealed").createIndex(Document.parse("{'m.r': 1}"));
        admin.run("{shardCollection: 'series.sealed', key: {'m.r': 1}}");
        for (String shard : List.of("shard1", "shard0")) {
            seal();
            CompletableFuture<Void> migration = CompletableFuture.runAsync(() -> admin.run(
                    "{moveChunk: 'series.sealed', find: {'m.r': 'a'}, _waitForDelete: true, to: '" + shard + "'}"));
            while (!migration.isDone()) {
                both(fill("update: NAME, updates: [{q: {_id: NUMBER}, u: {$set: {t: TIME}}}]"));
            }
            migration.join();
            compare();
        }
    }
}
