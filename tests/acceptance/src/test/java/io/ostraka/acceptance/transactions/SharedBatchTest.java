package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.bson.Document.parse;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Batches whose statements share transactions or syncs. Each must act as its statements would one at a time. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SharedBatchTest {
    private static final int IDS = 60;

    private final Random random = new Random(Seeds.fresh());
    private ThreeShards data;
    private MongoCollection<Document> things;
    private ClientSession session;

    @BeforeEach
    void open(SharedCluster shared) {
        data = ThreeShards.create(shared.client());
        things = data.things();
        session = shared.client().startSession();
    }

    @AfterEach
    void close() {
        session.close();
        data.database().drop();
    }

    private static String list(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).toList().toString();
    }

    private Document retryable(String command) {
        return parse(command).append("txnNumber", session.getServerSession().advanceTransactionNumber());
    }

    private Document run(Document command) {
        String database =
                command.containsKey("bulkWrite") ? "admin" : data.database().getName();
        return data.client().getDatabase(database).runCommand(session, command);
    }

    private List<ChangeStreamDocument<Document>> events(int count, Runnable write) {
        try (var stream = things.watch().cursor()) {
            write.run();
            return Stream.generate(stream::next).limit(count).toList();
        }
    }

    private static long commits(List<ChangeStreamDocument<Document>> events) {
        return events.stream()
                .map(ChangeStreamDocument::getClusterTime)
                .distinct()
                .count();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{_id: 's%d', k: %d}", "{_id: 's%d'}"})
    void orderedUpsertsShareCommitsAndKeepTheirOrder(String filter) {
        String updates = list(
                90,
                i -> "{q: " + String.format(Locale.ROOT, filter, i, i % 3 * 10) + ", u: {k: " + i % 3 * 10
                        + "}, upsert: true}");
        var events = events(90, () -> run(retryable("{update: 'things', updates: " + updates + "}")));

        assertThat(commits(events)).isLessThan(10);
        assertThat(events)
                .extracting(event -> event.getDocumentKey().getString("_id").getValue())
                .containsExactlyElementsOf(
                        IntStream.range(0, 90).mapToObj(i -> "s" + i).toList());
    }

    @Test
    void unorderedDeletesShareCommits() {
        String deletes = list(30, i -> "{q: {_id: " + i + ", k: " + i + "}, limit: 1}");
        var events = events(30, () -> run(retryable("{delete: 'things', ordered: false, deletes: " + deletes + "}")));

        assertThat(commits(events)).isLessThan(5);
        things.insertOne(ThreeShards.document(3, 25));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void duplicatesDoNotDivideAnUnorderedInsert(int shift) {
        String documents =
                list(60, i -> "{_id: " + (i % 2 == 0 ? i / 2 : 100 + i) + ", k: " + (i / 2 + shift) % 30 + "}");
        List<Document> replies = new ArrayList<>();
        var events = events(
                30,
                () -> replies.add(run(retryable("{insert: 'things', ordered: false, documents: " + documents + "}"))));

        assertThat(commits(events)).isLessThan(4);
        assertThat(replies.getFirst()).containsEntry("n", 30);
        assertThat(replies.getFirst().getList("writeErrors", Document.class))
                .extracting(error -> error.getInteger("index") + ":" + error.getInteger("code"))
                .containsExactlyElementsOf(
                        IntStream.range(0, 30).mapToObj(i -> 2 * i + ":11000").toList());
    }

    /** Each document has enough values to need the shard that has rejected its {@code _id} again. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRepeatedIdIsReportedBesideAGlobalIndex(boolean ordered) {
        run(parse("{createIndexes: 'things', indexes: [{key: {tags: 1}, name: 'tags', global: true}]}"));
        String documents =
                list(3, i -> "{_id: " + (i == 1 ? 5 : 100 + i) + ", k: 15, tags: " + list(30, String::valueOf) + "}");
        Document reply = run(
                parse("{insert: 'things', maxTimeMS: 20000, ordered: " + ordered + ", documents: " + documents + "}"));

        assertThat(reply).containsEntry("n", ordered ? 1 : 2);
        assertThat(reply.getList("writeErrors", Document.class))
                .extracting(error -> error.getInteger("index") + ":" + error.getInteger("code"))
                .containsExactly("1:11000");
    }

    @Test
    void alternatingOperationsOnOneShardShareASync() {
        things.insertOne(parse("{_id: 'first', k: 1}"));
        String ops = list(
                40,
                i -> i % 2 == 0
                        ? String.format(
                                Locale.ROOT, "{insert: 0, document: {_id: {$oid: '%024d'}, k: 1, n: %d}}", i, 100 + i)
                        : String.format(
                                Locale.ROOT,
                                "{update: 0, filter: {k: 1, n: %d}, updateMods: {$inc: {n: 1000}}}",
                                99 + i));
        Document command =
                retryable("{bulkWrite: 1, nsInfo: [{ns: '" + things.getNamespace() + "'}], ops: " + ops + "}");
        List<Document> replies = new ArrayList<>();

        assertThat(commits(events(40, () -> replies.add(run(command))))).isLessThan(10);
        data.admin("{moveChunk: '@db.things', find: {k: 1}, to: 'shard2'}");
        replies.add(run(command));
        assertThat(replies)
                .allSatisfy(reply -> assertThat(reply)
                        .containsEntry("nInserted", 20)
                        .containsEntry("nModified", 20)
                        .containsEntry("nErrors", 0));
        assertThat(things.countDocuments(parse("{n: {$gte: 1100, $lt: 2000}}"))).isEqualTo(20);
    }

    @Test
    void combinedOperationsRunOnceIfTheirResultsExceedABatch() {
        MongoCollection<Document> plain = data.database().getCollection("plain");
        plain.insertOne(parse("{_id: 0, n: 0}"));
        String ops = "[{update: 0, filter: {_id: 0}, updateMods: {$inc: {n: 1}}},"
                + " {update: 0, filter: {n: -1}, updateMods: [{$set: {_id: '$$id'}}], upsert: true}]";
        Document reply = run(parse("{bulkWrite: 1, nsInfo: [{ns: '" + plain.getNamespace() + "'}], ops: " + ops + "}")
                .append("let", new Document("id", "x".repeat(15 << 20))));

        assertThat(List.of(reply.get("nMatched"), reply.get("nUpserted"))).containsExactly(1, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{_id: %d, k: %d}", "{_id: %d}"})
    void aRetryAfterAMigrationRepeatsNoStatement(String filter) {
        String updates = list(
                60,
                i -> "{q: " + String.format(Locale.ROOT, filter, i * 7 % 60, i * 7 % 30)
                        + ", u: {$inc: {n: 1}, $setOnInsert: {k: " + i * 7 % 30 + "}}, upsert: true}");
        Document command = retryable("{update: 'things', updates: " + updates + "}");
        Document first = run(command);
        data.admin("{moveChunk: '@db.things', find: {k: 15}, to: 'shard2'}");

        assertThat(first).containsEntry("n", 60).containsEntry("nModified", 30);
        assertThat(summary(run(command))).isEqualTo(summary(first));
        assertThat(things.countDocuments(parse("{n: 1}"))).isEqualTo(60);
    }

    @Test
    void aBatchOfLargeDocumentsTakesSeveralTransactions() {
        things.updateMany(new Document(), new Document("$set", new Document("text", "x".repeat(600_000))));
        String updates =
                list(30, i -> "{q: {_id: " + i * 11 % 30 + "}, u: [{$set: {n: 1, text: {$toUpper: '$text'}}}]}");

        assertThat(run(retryable("{update: 'things', updates: " + updates + "}")))
                .containsEntry("nModified", 30);
        assertThat(things.countDocuments(parse("{n: 1}"))).isEqualTo(30);
    }

    /** An unordered batch keeps its order only within a shard, so each of its {@code _id}s and unique values has one statement. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void randomBatchesActAsOnAnUnshardedCollection(boolean ordered) {
        MongoCollection<Document> plain = data.database().getCollection("plain");
        plain.insertMany(things.find().into(new ArrayList<>()));
        for (String name : List.of("things", "plain")) {
            run(parse("{collMod: '" + name + "', validator: {n: {$ne: 3}}}"));
        }
        for (int round = 0; round < 25; round++) {
            List<Integer> ids = new ArrayList<>(IntStream.range(0, IDS).boxed().toList());
            Collections.shuffle(ids, random);
            int kind = random.nextInt(5);
            boolean byId = random.nextBoolean();
            String statements = list(
                    random.nextInt(2, 40),
                    i -> statement(kind, ordered ? random.nextInt(IDS) : ids.get(i), byId && random.nextInt(20) > 0));
            String command = switch (kind) {
                        case 0 -> "{insert: '@', documents: ";
                        case 1 -> "{delete: '@', deletes: ";
                        case 2 ->
                            "{bulkWrite: 1, nsInfo: [{ns: '" + data.database().getName() + ".@'}], ops: ";
                        default -> "{update: '@', updates: ";
                    }
                    + statements + ", ordered: " + ordered + "}";

            assertThat(summary(run(retryable(command.replace("@", "things")))))
                    .as(command)
                    .isEqualTo(summary(run(retryable(command.replace("@", "plain")))));
            assertThat(things.find()).as(command).containsExactlyInAnyOrderElementsOf(plain.find());
        }
        assertThat(run(parse("{validate: 'things'}"))).containsEntry("valid", true);
    }

    private String statement(int kind, int id, boolean byId) {
        int key = random.nextInt(10) == 0 ? random.nextInt(30) : id % 30;
        String document = "{_id: " + id + ", k: " + key + ", n: " + (random.nextInt(30) == 0 ? 3 : 0) + "}";
        String filter = "{_id: " + id + (byId ? "" : ", k: " + key) + (random.nextInt(8) == 0 ? ", n: 0}" : "}");
        String update = random.nextBoolean() ? document : "{$inc: {n: 1}, $set: {k: " + key + "}}";
        String upsert = ", upsert: " + (random.nextInt(4) > 0) + "}";
        return switch (kind) {
            case 0 -> document;
            case 1 -> "{q: " + filter + ", limit: 1}";
            case 2 ->
                List.of(
                                "{insert: 0, document: " + document + "}",
                                "{delete: 0, filter: " + filter + "}",
                                "{update: 0, filter: " + filter + ", updateMods: " + update + upsert)
                        .get(random.nextInt(3));
            default -> "{q: " + filter + ", u: " + update + upsert;
        };
    }

    private static List<Object> summary(Document reply) {
        List<Object> summary = new ArrayList<>();
        Stream.of("n", "nModified", "upserted", "nInserted", "nMatched", "nUpserted", "nDeleted", "nErrors")
                .forEach(field -> summary.add(reply.get(field)));
        List<Document> rows = reply.containsKey("cursor")
                ? reply.get("cursor", Document.class).getList("firstBatch", Document.class)
                : reply.getList("writeErrors", Document.class, List.of());
        for (Document row : rows) {
            Stream.of("index", "idx", "code", "n", "nModified", "upserted")
                    .forEach(field -> summary.add(row.get(field)));
        }
        return summary;
    }
}
