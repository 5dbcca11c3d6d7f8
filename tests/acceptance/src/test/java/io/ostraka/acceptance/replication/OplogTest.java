package io.ostraka.acceptance.replication;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.gte;
import static com.mongodb.client.model.Filters.lte;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.set;
import static com.mongodb.client.model.Updates.unset;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.CursorType;
import com.mongodb.MongoCommandException;
import com.mongodb.ReadPreference;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Clients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member shows in its database {@code local}, above all the oplog. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OplogTest {
    @TempDir
    static Path folder;

    private static OneNode node;
    private static MongoClient client;

    private String name;
    private MongoCollection<Document> things;

    @BeforeAll
    static void start() {
        node = new OneNode(folder.resolve("data"));
        client = node.client();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @BeforeEach
    void name(TestInfo test) {
        name = test.getTestMethod().orElseThrow().getName();
        things = client.getDatabase(name).getCollection("things");
    }

    private static MongoCollection<Document> oplog(MongoClient of) {
        return of.getDatabase("local").getCollection("oplog.rs");
    }

    private List<Document> entries() {
        return oplog(client).find(Filters.regex("ns", "^" + name + "\\.")).into(new ArrayList<>());
    }

    private static BsonTimestamp last() {
        return oplog(client).find().sort(new Document("$natural", -1)).first().get("ts", BsonTimestamp.class);
    }

    private static <T> List<T> each(List<Document> entries, Function<Document, T> what) {
        return entries.stream().map(what).toList();
    }

    @Test
    void reorderedFieldsAreLoggedWhole() {
        things.insertOne(Document.parse("{_id: 1, a: {x: 1, y: 1}}"));
        things.updateOne(eq("_id", 1), Document.parse("{$set: {a: {y: 2, x: 1}}}"));
        things.updateOne(eq("_id", 1), Document.parse("{$set: {a: {z: 1, y: 2}}}"));
        things.updateOne(eq("_id", 1), List.of(Document.parse("{$replaceWith: {_id: 1, b: 1, a: '$a'}}")));
        assertThat(each(
                        entries(),
                        entry -> entry.get("o", Document.class).toJson().replace("\"", "")))
                .endsWith(
                        "{$v: 2, diff: {u: {a: {y: 2, x: 1}}}}",
                        "{$v: 2, diff: {u: {a: {z: 1, y: 2}}}}",
                        "{_id: 1, b: 1, a: {z: 1, y: 2}}");
    }

    @Test
    void entriesHaveTheShapesOfTheirKinds() {
        things.insertOne(Document.parse("{_id: 1, a: {b: 1, c: 2}, l: [1], x: 'was'}"));
        things.updateOne(
                eq("_id", 1), combine(set("a.b", 5), unset("a.c"), set("a.d", 1), set("e", "new"), unset("x")));
        things.updateOne(eq("_id", 1), set("l.1", 2));
        things.replaceOne(eq("_id", 1), new Document("y", 2));
        things.deleteOne(eq("_id", 1));
        things.createIndex(new Document("y", 1));
        things.drop();
        List<Document> entries = entries();
        assertThat(each(entries, entry -> entry.getString("op")))
                .containsExactly("c", "i", "u", "u", "u", "d", "c", "c");
        assertThat(each(entries, entry -> entry.get("o")))
                .containsExactly(
                        Document.parse("{create: 'things', idIndex: {v: 2, key: {_id: 1}, name: '_id_'}}"),
                        Document.parse("{_id: 1, a: {b: 1, c: 2}, l: [1], x: 'was'}"),
                        Document.parse("{$v: 2, diff: {d: {x: false}, i: {e: 'new'},"
                                + " sa: {d: {c: false}, u: {b: 5}, i: {d: 1}}}}"),
                        Document.parse("{$v: 2, diff: {u: {l: [1, 2]}}}"),
                        Document.parse("{_id: 1, y: 2}"),
                        Document.parse("{_id: 1}"),
                        Document.parse("{createIndexes: 'things', v: 2, key: {y: 1}, name: 'y_1'}"),
                        Document.parse("{drop: 'things'}"));
        assertThat(each(entries.subList(1, 5), entry -> entry.get("o2"))).containsOnly(Document.parse("{_id: 1}"));
        assertThat(each(entries, entry -> entry.getString("ns"))).containsOnly(name + ".$cmd", name + ".things");
        for (Document entry : entries) {
            assertThat(entry.getLong("v")).isEqualTo(2);
            assertThat(entry.getLong("t")).isPositive();
            assertThat(entry.getDate("wall")).isNotNull();
            assertThat(entry.get("ui")).isEqualTo(entries.getFirst().get("ui"));
        }
        // The driver's writes are retryable.
        assertThat(entries.get(1)).containsKeys("lsid", "txnNumber", "stmtId", "prevOpTime");
        List<BsonTimestamp> times = each(entries, entry -> entry.get("ts", BsonTimestamp.class));
        assertThat(times).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void whatIsAppliedTogetherIsOneEntry() {
        things.insertOne(new Document("_id", 0));
        BsonTimestamp before = last();
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            things.insertOne(session, new Document("_id", 1));
            things.updateOne(session, eq("_id", 0), set("a", 1));
            session.commitTransaction();
        }
        things.insertMany(List.of(new Document("_id", 2), new Document("_id", 3)));
        List<Document> entries = oplog(client).find(gt("ts", before)).into(new ArrayList<>());
        assertThat(entries).hasSize(2);
        Document transaction = entries.getFirst();
        assertThat(transaction)
                .containsEntry("op", "c")
                .containsEntry("ns", "admin.$cmd")
                .containsKeys("lsid", "txnNumber", "prevOpTime")
                .doesNotContainKey("stmtId");
        List<Document> changes = transaction.get("o", Document.class).getList("applyOps", Document.class);
        assertThat(each(changes, change -> change.getString("op"))).containsExactly("i", "u");
        assertThat(each(changes, change -> change.get("o")))
                .containsExactly(Document.parse("{_id: 1}"), Document.parse("{$v: 2, diff: {i: {a: 1}}}"));
        List<Document> inserts = entries.get(1).get("o", Document.class).getList("applyOps", Document.class);
        assertThat(each(inserts, change -> change.getInteger("stmtId"))).containsExactly(0, 1);
    }

    @Test
    void bulkUpdatesAndDeletesHaveAnEntryPerDocument() {
        List<Document> keys =
                IntStream.range(0, 1_500).mapToObj(i -> new Document("_id", i)).toList();
        things.insertMany(keys);
        BsonTimestamp before = last();
        things.updateMany(new Document(), set("a", 1));
        things.deleteMany(new Document());
        MongoCollection<Document> oplog = oplog(client);
        List<Document> entries = oplog.find(gt("ts", before)).into(new ArrayList<>());
        List<BsonTimestamp> times = each(entries, entry -> entry.get("ts", BsonTimestamp.class));
        assertThat(times).hasSize(3_000).isSorted().doesNotHaveDuplicates();
        assertThat(each(entries.subList(0, 1_500), entry -> entry.get("o2"))).isEqualTo(keys);
        assertThat(each(entries.subList(1_500, 3_000), entry -> entry.get("o"))).isEqualTo(keys);
        assertThat(oplog.estimatedDocumentCount()).isEqualTo(oplog.countDocuments());

        assertThat(oplog.find(eq("ts", times.get(7)))).containsExactly(entries.get(7));
        assertThat(oplog.find(lte("ts", times.get(7)))
                        .sort(new Document("$natural", -1))
                        .limit(2))
                .containsExactly(entries.get(7), entries.get(6));
        try (MongoCursor<Document> tail = oplog.find(gt("ts", times.get(7)))
                .cursorType(CursorType.Tailable)
                .batchSize(97)
                .cursor()) {
            entries.subList(8, 3_000).forEach(entry -> assertThat(tail.next()).isEqualTo(entry));
        }
    }

    @Test
    void timesAreSoughtAndNotScanned() {
        things.insertOne(new Document("_id", -1));
        BsonTimestamp from = last();
        for (int i = 0; i < 50; i++) {
            things.insertOne(new Document("_id", i));
        }
        BsonTimestamp to = last();
        MongoCollection<Document> oplog = oplog(client);
        assertThat(oplog.countDocuments(and(gt("ts", from), lte("ts", to)))).isEqualTo(50);
        assertThat(oplog.find(gte("ts", to)).into(new ArrayList<>())).hasSize(1);
        assertThat(oplog.find(eq("ts", to)).first().get("o")).isEqualTo(new Document("_id", 49));
        List<Document> backwards = oplog.find(and(gte("ts", from), lte("ts", to)))
                .sort(new Document("$natural", -1))
                .into(new ArrayList<>());
        assertThat(each(backwards.subList(0, 2), entry -> entry.get("o")))
                .containsExactly(new Document("_id", 49), new Document("_id", 48));
        assertThat(backwards).hasSize(51);
        assertThat(oplog.aggregate(List.of(
                                new Document("$match", new Document("ts", new Document("$gt", from))),
                                new Document(
                                        "$group", new Document("_id", "$op").append("n", new Document("$sum", 1)))))
                        .first())
                .isEqualTo(new Document("_id", "i").append("n", 50));
        assertThat(oplog.distinct("op", gt("ts", from), String.class).into(new ArrayList<>()))
                .containsExactly("i");
    }

    @Test
    void itIsTailed() {
        things.insertOne(new Document("_id", -1));
        try (MongoCursor<Document> cursor = oplog(client)
                .find(and(gt("ts", last()), eq("ns", name + ".things")))
                .cursorType(CursorType.TailableAwait)
                .cursor()) {
            // Nothing matches yet: the place is that of the last entry looked at.
            for (int i = 0; i < 20; i++) {
                things.insertOne(new Document("_id", i));
                assertThat(cursor.next().get("o")).isEqualTo(new Document("_id", i));
            }
        }
    }

    @Test
    void itIsACappedCollectionThatNobodyWrites() {
        things.insertOne(new Document("_id", 1));
        Document stats = client.getDatabase("local").runCommand(new Document("collStats", "oplog.rs"));
        assertThat(stats).containsEntry("capped", true).containsEntry("nindexes", 0);
        assertThat(((Number) stats.get("count")).longValue())
                .isEqualTo(oplog(client).countDocuments())
                .isEqualTo(oplog(client).estimatedDocumentCount());
        assertThat(((Number) stats.get("size")).longValue()).isBetween(100L, 10_000_000L);
        assertThat(client.getDatabase("local").listCollectionNames().into(new ArrayList<>()))
                .contains("oplog.rs", "startup_log", "system.replset");
        assertThat(oplog(client).listIndexes().into(new ArrayList<>())).isEmpty();
        assertThatThrownBy(() -> oplog(client).insertOne(new Document()))
                .isInstanceOfSatisfying(
                        com.mongodb.MongoException.class,
                        e -> assertThat(e.getCode()).isEqualTo(20));
        assertThatThrownBy(() -> oplog(client).drop())
                .isInstanceOfSatisfying(
                        MongoCommandException.class,
                        e -> assertThat(e.getCode()).isEqualTo(20));
        client.getDatabase("local").getCollection("own").insertOne(new Document("_id", 1));
        assertThat(client.getDatabase("local").getCollection("own").countDocuments())
                .isEqualTo(1);
        Document config = client.getDatabase("local")
                .getCollection("system.replset")
                .find(eq("_id", "rs0"))
                .first();
        assertThat(config.getList("members", Document.class)).hasSize(1);
        assertThat(client.getDatabase("local")
                        .getCollection("startup_log")
                        .find()
                        .first())
                .containsKeys("hostname", "startTime", "cmdLine", "pid", "buildinfo");
    }

    @Test
    void applyOpsAppliesAWholeDiffThatChangesAFieldOfItsFilter() {
        things.insertMany(
                List.of(Document.parse("{_id: 1, v: 1, a: [1, 2]}"), Document.parse("{_id: 2, v: 0, a: [1, 2]}")));
        for (int id = 1; id <= 2; id++) {
            Document entry = Document.parse("{op: 'u', o: {$v: 2, diff: {u: {v: 2}, sa: {a: true, l: 1}}}}")
                    .append("ns", things.getNamespace().getFullName())
                    .append("o2", new Document("_id", id).append("v", 1));
            client.getDatabase("admin").runCommand(new Document("applyOps", List.of(entry)));
        }
        assertThat(things.find(gt("_id", 0)))
                .containsExactly(Document.parse("{_id: 1, v: 2, a: [1]}"), Document.parse("{_id: 2, v: 0, a: [1, 2]}"));
    }

    /** The expected documents are those of MongoDB 8.0. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            a: [[1, 2, 3], 4, 5] | sa: {a: true, l: 2, s0: {a: true, l: 2}, u1: 6} | a: [[1, 2], 6]
            a: [1]               | sa: {a: true, u2: 3}                            | a: [1, null, 3]
            x: 0, a: 1           | i: {y: 2, x: 1}                                 | a: 1, y: 2, x: 1
            a: 1                 | u: {b: 2}                                       | a: 1, b: 2
            a: {b: 1}, 'a.b': 2  | d: {'a.b': false}                               | a: {b: 1}
            'a.b': 1             | u: {'a.b': 2}                                   | 'a.b': 2
            a: {'': 1}           | sa: {u: {'': 2}}                                | a: {'': 2}
            a: 1                 | sa: {u: {b: 2}}, sc: {u: {b: 2}}                | a: null
            """)
    void applyOpsAppliesADiffAsOneUpdate(String before, String diff, String after) {
        things.deleteMany(new Document());
        things.insertOne(Document.parse("{_id: 1, " + before + "}"));
        applyDiff(diff);
        assertThat(things.find().first().toJson())
                .isEqualTo(Document.parse("{_id: 1, " + after + "}").toJson());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"sb: {u: true}", "x: {}", "sa: {a: true, ux: 1}", "sa: {a: true, u999999999: 1}", "i: {_id: 2}"})
    void anInvalidDiffChangesNothing(String diff) {
        things.deleteMany(new Document());
        things.insertOne(Document.parse("{_id: 1, a: [1]}"));
        assertThatThrownBy(() -> applyDiff("u: {c: 1}, " + diff)).isInstanceOf(MongoCommandException.class);
        assertThat(things.find()).containsExactly(Document.parse("{_id: 1, a: [1]}"));
    }

    private void applyDiff(String diff) {
        Document entry = Document.parse("{op: 'u', o2: {_id: 1}, o: {$v: 2, diff: {" + diff + "}}}")
                .append("ns", things.getNamespace().getFullName());
        client.getDatabase("admin").runCommand(new Document("applyOps", List.of(entry)));
    }

    @Test
    void aDottedNameIsNotConfusedWithAPath() {
        things.insertOne(Document.parse("{_id: 1, a: {b: 1}, 'a.b': 2}"));
        things.updateOne(eq("_id", 1), set("a.b", 5));
        things.updateOne(eq("_id", 1), List.of(Document.parse("{$replaceWith: {a: '$a'}}")));
        assertThat(each(entries(), entry -> entry.get("o")))
                .endsWith(Document.parse("{$v: 2, diff: {sa: {u: {b: 5}}}}"), Document.parse("{_id: 1, a: {b: 5}}"));
    }

    @Test
    void membersShowTheSame() {
        try (Members members = new Members(folder.resolve("three"), 3)) {
            members.initiate(0, 1, 2);
            try (MongoClient set = members.client("")) {
                MongoCollection<Document> written = set.getDatabase("d").getCollection("things");
                IntStream.range(0, 30).forEach(i -> written.insertOne(new Document("_id", i)));
                written.updateMany(new Document(), set("a", 1));
            }
            List<List<Document>> shown = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                try (MongoClient member = members.direct(i)) {
                    MongoCollection<Document> oplog = oplog(member).withReadPreference(ReadPreference.nearest());
                    Awaiting.await(() -> oplog.countDocuments(and(eq("ns", "d.things"), eq("op", "u"))) == 30);
                    shown.add(oplog.find(Filters.or(Filters.regex("ns", "^d\\."), eq("o.applyOps.ns", "d.things")))
                            .into(new ArrayList<>()));
                }
            }
            assertThat(shown.getFirst()).hasSize(61);
            assertThat(shown.get(1)).isEqualTo(shown.getFirst());
            assertThat(shown.get(2)).isEqualTo(shown.getFirst());
            assertThat(shown.getFirst().getLast().getLong("t")).isPositive();
        }
    }

    @Test
    @Tag("long")
    void shellsPrintHowMuchItHolds() {
        Clients.assumePresent();
        things.insertOne(new Document("_id", 1));
        Clients.Ran ran = Clients.mongosh("mongodb://127.0.0.1:" + node.port() + "/?directConnection=true", """
                rs.printReplicationInfo()
                print("hours " + typeof db.getReplicationInfo().timeDiffHours)
                rs.printSecondaryReplicationInfo()
                print("members " + db.getSiblingDB("local").system.replset.findOne().members.length)
                """);
        assertThat(ran.output())
                .contains("actual oplog size", "'512 MB'", "log length start to end", "hours number", "members 1")
                .doesNotContain("Error");
    }
}
