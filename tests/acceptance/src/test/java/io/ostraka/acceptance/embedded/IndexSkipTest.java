package io.ostraka.acceptance.embedded;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares plans that skip index entries with the same queries on a collection without indexes. */
class IndexSkipTest {
    private static final int DOCUMENTS = 2_000;
    private static final List<String> ARRAYS = List.of(
            "[]", "[[]]", "[[1, 2], 3]", "[1, 'a']", "7", "{x: 1}", "[{x: [4, [5]]}, {y: 1}]", "[[{x: 9}]]", "{x: []}");

    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static MongoDatabase database;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2).withOrphanDelay(Duration.ofHours(1)));
        client = MongoClients.create(cluster.connectionString());
        new Admin(client).run("{balancerStop: 1}");
        new Admin(client).run("{enableSharding: 'skip', primaryShard: 'shard0'}");
        database = client.getDatabase("skip");
        Random random = new Random(22);
        List<BsonDocument> documents = IntStream.range(0, DOCUMENTS)
                .mapToObj(id -> document(id, random))
                .toList();
        collection("plain").insertMany(documents);
        collection("indexed").insertMany(documents);
        for (String key : List.of("{k: 1, t: -1}", "{g: 1, k: -1, t: 1}", "{a: -1}", "{'a.x': 1}", "{n: 1}")) {
            collection("indexed").createIndex(BsonDocument.parse(key));
        }
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /** Keys have long and short runs, and include null and missing values. */
    private static BsonDocument document(int id, Random random) {
        int key = random.nextBoolean() ? random.nextInt(12) : random.nextInt(200);
        return BsonDocument.parse(format(
                "{_id: %d, %s t: %d, g: %d, v: %d, a: %s, n: %s}",
                id,
                key == 0 ? "" : key == 1 ? "k: null," : key % 3 == 0 ? "k: 's" + key + "'," : "k: " + key + ",",
                id * 7 % DOCUMENTS,
                random.nextInt(3),
                random.nextInt(10),
                ARRAYS.get(random.nextInt(ARRAYS.size())),
                id == DOCUMENTS / 2 ? "[null, 1]" : "[]"));
    }

    private static MongoCollection<BsonDocument> collection(String name) {
        return database.getCollection(name, BsonDocument.class);
    }

    private static List<BsonDocument> pipeline(String stages) {
        return BsonArray.parse("[" + stages + "]").stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    private static List<BsonValue> distinct(String name, String path, String filter) {
        return collection(name)
                .distinct(path, BsonDocument.parse(filter), BsonValue.class)
                .into(new ArrayList<>());
    }

    private static String explain(String command) {
        return database.runCommand(BsonDocument.parse("{explain: " + command + "}"))
                .toJson();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$first: '$$ROOT'}}}",
                "{$sort: {k: -1, t: 1}}, {$group: {_id: '$k', v: {$first: '$_id'}}}",
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$last: '$_id'}, t: {$last: '$t'}}}",
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', t: {$first: '$t'}}}",
                "{$match: {v: 3}}, {$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$first: '$_id'}}}",
                "{$match: {k: {$in: [2, 4, 5, 7, 8, 10, 11, 13, 14, 's3']}}}, {$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$first: '$_id'}}}",
                "{$match: {k: {$in: [2, 4, 5]}, t: {$not: {$gt: 500, $lt: 900}}}}, {$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$last: '$_id'}}}",
                "{$match: {g: 1}}, {$sort: {k: -1, t: 1}}, {$group: {_id: '$k', v: {$first: '$_id'}}}",
                "{$match: {k: {$gt: 4}}}, {$group: {_id: '$k'}}"
            })
    void groupsSkipToTheNextKey(String stages) {
        assertThat(collection("indexed").aggregate(pipeline(stages)))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(collection("plain").aggregate(pipeline(stages)));
        assertThat(explain("{aggregate: 'indexed', cursor: {}, pipeline: [" + stages + "]}"))
                .contains("FIRST_PER_KEY");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', a: {$first: '$_id'}, b: {$last: '$_id'}}}",
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', a: {$first: '$_id'}, n: {$sum: 1}}}",
                "{$sort: {k: 1, t: -1}}, {$limit: 500}, {$group: {_id: '$k', a: {$last: '$_id'}}}",
                "{$sort: {k: 1, t: -1}}, {$skip: 500}, {$group: {_id: '$k', a: {$first: '$_id'}}}",
                "{$sort: {k: 1, t: -1}}, {$project: {k: '$v'}}, {$group: {_id: '$k', a: {$first: '$_id'}}}",
                "{$match: {a: 1}}, {$group: {_id: '$a'}}"
            })
    void otherGroupsReadEveryDocument(String stages) {
        assertThat(collection("indexed").aggregate(pipeline(stages)))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(collection("plain").aggregate(pipeline(stages)));
        assertThat(explain("{aggregate: 'indexed', cursor: {}, pipeline: [" + stages + "]}"))
                .doesNotContain("FIRST_PER_KEY");
    }

    @Test
    void aTransactionSeesItsOwnWrites() {
        List<BsonDocument> stages = pipeline("{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$last: '$_id'}}}");
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            for (String name : List.of("plain", "indexed")) {
                collection(name).deleteMany(session, BsonDocument.parse("{t: {$lt: 300}}"));
                collection(name).insertOne(session, BsonDocument.parse("{_id: -1, k: 4.5, t: 1}"));
            }
            assertThat(collection("indexed").aggregate(session, stages).into(new ArrayList<>()))
                    .contains(BsonDocument.parse("{_id: 4.5, v: -1}"))
                    .containsExactlyInAnyOrderElementsOf(collection("plain").aggregate(session, stages));
            session.abortTransaction();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"k | {}", "k | {k: {$gt: 3}}", "a | {}", "a.x | {}", "n | {}"})
    void distinctSkipsToTheNextKey(String path, String filter) {
        assertThat(distinct("indexed", path, filter)).isNotEmpty().isEqualTo(distinct("plain", path, filter));
        assertThat(explain(format("{distinct: 'indexed', key: '%s', query: %s}", path, filter)))
                .contains("DISTINCT_SCAN");
    }

    @Test
    void distinctReturnsAllElementsOfMatchingArrays() {
        assertThat(distinct("indexed", "a", "{a: 1}"))
                .isEqualTo(BsonArray.parse("[1, 'a']").getValues());
    }

    @Test
    void shardsPickTheDocumentsOfGroupsByTheShardKey() {
        new Admin(client).run("{shardCollection: 'skip.hashed', key: {k: 'hashed'}}");
        collection("hashed").insertMany(collection("plain").find().into(new ArrayList<>()));
        collection("hashed").createIndex(BsonDocument.parse("{k: 1, t: -1}"));
        for (String stages : List.of(
                "{$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$first: '$$ROOT'}}}",
                "{$match: {v: 3}}, {$sort: {k: 1, t: -1}}, {$group: {_id: '$k', v: {$last: '$_id'}}}",
                "{$sort: {t: 1}}, {$group: {_id: '$k', v: {$last: '$_id'}}}, {$sort: {v: 1}}, {$limit: 9}",
                "{$sort: {t: 1}}, {$limit: 50}, {$group: {_id: '$k', v: {$last: '$_id'}}}",
                "{$sort: {t: 1}}, {$group: {_id: '$v', v: {$first: '$_id'}}}")) {
            assertThat(collection("hashed").aggregate(pipeline(stages)))
                    .as(stages)
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(collection("plain").aggregate(pipeline(stages)));
        }
        assertThat(explain("{aggregate: 'hashed', cursor: {}, pipeline: [{$sort: {k: 1}}, {$group: {_id: '$k'}}]}"))
                .contains("FIRST_PER_KEY");
    }

    @Test
    void distinctLeavesOutOrphans() {
        Admin admin = new Admin(client);
        admin.run("{shardCollection: 'skip.sharded', key: {k: 1}}");
        collection("sharded").insertMany(pipeline("{k: 1}, {k: 2}, {k: 3}"));
        assertThat(explain("{distinct: 'sharded', key: 'k'}")).contains("DISTINCT_SCAN");
        admin.run("{split: 'skip.sharded', middle: {k: 2}}");
        admin.run("{moveChunk: 'skip.sharded', find: {k: 2}, to: 'shard1'}");
        collection("sharded").deleteOne(BsonDocument.parse("{k: 3}"));
        assertThat(distinct("sharded", "k", "{}"))
                .isEqualTo(BsonArray.parse("[1, 2]").getValues());
    }

    @ParameterizedTest
    @ValueSource(strings = {"'g_1_k_-1_t_1'", "{g: 1, k: -1, t: 1}"})
    void aHintedDistinctSkipsEqualKeys(String hint) {
        String command = "{distinct: 'indexed', key: 'g', hint: " + hint + "}";
        assertThat(explain(command)).contains("DISTINCT_SCAN");
        assertThat(database.runCommand(BsonDocument.parse(command)).getList("values", Integer.class))
                .containsExactly(0, 1, 2);
        assertThat(explain("{distinct: 'indexed', key: 'g', hint: {n: 1}}")).doesNotContain("DISTINCT_SCAN");
    }

    @ParameterizedTest
    @CsvSource({"7, true", "{$gt: 190}, true", "\"S3\", false"})
    void aWildcardIndexServesAnotherCollationUnlessStringsAreCompared(String condition, boolean indexed) {
        collection("wild").drop();
        collection("wild").insertMany(collection("plain").find().limit(300).into(new ArrayList<>()));
        String find =
                "{find: 'wild', filter: {k: " + condition + "}, sort: {t: 1}, collation: {locale: 'en', strength: 2}}";
        Object expected = database.runCommand(BsonDocument.parse(find)).get("cursor");
        collection("wild").createIndex(BsonDocument.parse("{'$**': 1}"));

        assertThat(database.runCommand(BsonDocument.parse(find)).get("cursor")).isEqualTo(expected);
        assertThat(explain(find).contains("$_path")).isEqualTo(indexed);
    }
}
