package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.node.view.Snapshot;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Repeats queries at past times, and expects the answers that they had then. */
class SnapshotHistoryTest {
    private static final List<String> QUERIES = List.of(
            "{}",
            "{sort: {$natural: -1}}",
            "{filter: {_id: 3}}",
            "{filter: {a: {$gte: 2, $lt: 7}}, hint: {a: 1}}",
            "{sort: {a: -1}, projection: {_id: 0, a: 1}, hint: {a: 1}}",
            "{filter: {a: {$in: [1, 4, 8]}}, sort: {a: -1}, hint: {a: 1}}",
            "{filter: {_id: {$in: [0, 1, 2, 4, 6, 8, 10, 12, 14, 16, 18]}}, skip: 2}",
            "{filter: {tags: {$gt: 2, $lt: 5}}, hint: {tags: 1}}");

    @TempDir
    Path directory;

    @Test
    @Tag("scaled")
    void everyPastStateSurvivesLaterWritesDropsAndARestart() {
        Random random = new Random(38);
        Map<BsonTimestamp, List<BsonValue>> answers = new LinkedHashMap<>();
        for (int run = 0; run < 3; run++) {
            // On a slow machine, the long form outlasts the default history.
            try (OneNode node = new OneNode(directory, 0, "minSnapshotHistoryWindowInSeconds=86400");
                    MongoClient client = node.client()) {
                MongoDatabase database = client.getDatabase("d");
                run(database, "{createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a'}, {key: {tags: 1}, name: 't'}]}");
                for (int i = 0; i < TestSize.of(40, 150); i++) {
                    answers.put(
                            run(database, write(random)).getTimestamp("operationTime"),
                            answers(database, new BsonDocument()));
                }
                run(
                        database,
                        List.of("{dropIndexes: 'c', index: 'a'}", "{compact: 'c'}", "{drop: 'c'}")
                                .get(run));
                answers.forEach((time, expected) -> assertThat(answers(database, at(time)))
                        .as("at %s", time)
                        .isEqualTo(expected));
            }
        }
    }

    private static String write(Random random) {
        String id = "{_id: " + random.nextInt(20) + "}";
        int n = random.nextInt(10);
        String upsert =
                "{q: " + id + ", u: {a: " + n + ", pad: '" + "x".repeat(random.nextInt(900)) + "'}, upsert: true}";
        return switch (random.nextInt(8)) {
            case 0 -> "{delete: 'c', deletes: [{q: {a: " + n + "}, limit: 0}]}";
            case 1 -> update("{q: {a: " + n + "}, u: [{$set: {a: {$toDouble: '$a'}}}], multi: true}");
            case 2 -> update("{q: {a: {$lt: " + n + "}}, u: {$push: {tags: " + n + "}}, multi: true}");
            case 3 -> update("{q: {a: {$gt: " + n + "}}, u: {$inc: {a: -1}, $unset: {tags: 1}}, multi: true}");
            case 4 -> update(upsert + (", {q: " + id + ", u: {$inc: {a: 1}}}").repeat(2));
            default -> update(upsert);
        };
    }

    private static String update(String statements) {
        return "{update: 'c', updates: [" + statements + "]}";
    }

    @Test
    void smallUpdatesOfALargeDocumentLeaveASmallHistory() {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            MongoDatabase database = client.getDatabase("d");
            byte[] payload = new byte[1 << 20];
            new Random(1).nextBytes(payload);
            database.getCollection("c").insertOne(new Document("n", 0).append("payload", payload));
            BsonTimestamp time = run(database, "{ping: 1}").getTimestamp("operationTime");
            for (int i = 0; i < 100; i++) {
                run(database, update("{q: {}, u: {$inc: {n: 1}, $push: {log: 1}}}"));
            }
            assertThat(find(database, "{projection: {_id: 0, payload: 0}}", at(time)))
                    .isEqualTo(BsonArray.parse("[{n: 0}]"));
            assertThat(node.member().engine().estimatedBytes(io.ostraka.storage.Family.UNDO))
                    .isLessThan(20 << 20);
        }
    }

    @Test
    void anExpiredSnapshotIsAnError() {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client();
                ClientSession session = client.startSession()) {
            MongoDatabase database = client.getDatabase("d");
            run(client.getDatabase("admin"), "{setParameter: 1, minSnapshotHistoryWindowInSeconds: 0}");
            BsonTimestamp first =
                    run(database, "{insert: 'c', documents: [{_id: 1}]}").getTimestamp("operationTime");
            Awaiting.await(() -> {
                run(database, "{insert: 'other', documents: [{}]}");
                try (Snapshot snapshot = node.member().snapshot()) {
                    return snapshot.historyStart() > first.getValue();
                }
            });
            assertThatThrownBy(() -> find(database, "{}", at(first))).hasMessageContaining("SnapshotTooOld");
            session.withTransaction(() -> database.getCollection("c").deleteOne(session, new Document()));
            assertThat(database.getCollection("c").countDocuments()).isZero();
        }
    }

    private static BsonDocument at(BsonTimestamp time) {
        return new BsonDocument("level", new BsonString("snapshot")).append("atClusterTime", time);
    }

    private static List<BsonValue> answers(MongoDatabase database, BsonDocument concern) {
        return QUERIES.stream().map(query -> find(database, query, concern)).toList();
    }

    private static BsonValue find(MongoDatabase database, String query, BsonDocument concern) {
        BsonDocument find = new BsonDocument("find", new BsonString("c")).append("readConcern", concern);
        find.putAll(BsonDocument.parse(query));
        return database.runCommand(find, BsonDocument.class)
                .getDocument("cursor")
                .get("firstBatch");
    }

    private static BsonDocument run(MongoDatabase database, String command) {
        BsonDocument reply = database.runCommand(BsonDocument.parse(command), BsonDocument.class);
        assertThat(reply).doesNotContainKey("writeErrors");
        return reply;
    }
}
