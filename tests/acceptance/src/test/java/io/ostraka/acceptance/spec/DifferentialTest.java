package io.ostraka.acceptance.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Collation;
import com.mongodb.client.model.CollationStrength;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Layouts;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same random commands, on a collection without indexes, on one with many, and on one spread over three shards: all
 * three answer alike and hold the same documents after each write.
 */
@ExtendWith(SharedCluster.class)
@Timeout(value = 3_600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DifferentialTest {
    private static final int DOCUMENTS = 40;
    private static final int READS_AFTER_A_WRITE = 8;
    /** None that refuses a document: each has at most one field that may hold an array. */
    private static final List<String> INDEXES = List.of(
            "{a: 1}",
            "{b: -1, _id: 1}",
            "{_id: -1, c: 1}",
            "{'a.b': 1}",
            "{'c.a': 1}",
            "{'a.0': 1}",
            "{'$**': 1}",
            "{a: 1, k: 1, _id: 1}",
            "{k: 1, b: 1}");

    private static final BsonDocument ALL =
            BsonDocument.parse("{find: 'things', sort: {_id: 1}}").append("batchSize", new BsonInt32(AnyCommand.BATCH));

    @TempDir
    Path folder;

    @Test
    void answersAlike(SharedCluster shared) {
        run(shared, Seeds.fresh(), 1, 60);
    }

    @Test
    @Tag("long")
    void answersAlikeForLong(SharedCluster shared) {
        run(shared, Seeds.fresh(), TestSize.ofLong(5, 200), 200);
    }

    private void run(SharedCluster shared, long first, int seeds, int writes) {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client()) {
            for (long seed = first; seed < first + seeds; seed++) {
                List<MongoDatabase> all = List.of(
                        client.getDatabase("plain"),
                        client.getDatabase("indexed"),
                        shared.client().getDatabase("differential"));
                all.forEach(MongoDatabase::drop);
                shard(shared.client(), all.get(2), Layouts.ALL.get(Math.floorMod(seed, 2)));
                for (String index : INDEXES) {
                    all.get(1).getCollection(AnyCommand.COLLECTION).createIndex(Document.parse(index));
                }
                IndexOptions collated = new IndexOptions()
                        .name("collated")
                        .collation(Collation.builder()
                                .locale("en")
                                .collationStrength(CollationStrength.SECONDARY)
                                .build());
                all.get(1).getCollection(AnyCommand.COLLECTION).createIndex(Document.parse("{a: 1, k: 1}"), collated);
                compare(new AnyCommand(seed), all, writes, "seed " + seed);
                all.forEach(MongoDatabase::drop);
            }
        }
    }

    private static void shard(MongoClient client, MongoDatabase database, String layout) {
        client.getDatabase("admin")
                .runCommand(new Document("shardCollection", database.getName() + "." + AnyCommand.COLLECTION)
                        .append("layout", layout)
                        .append("key", new Document("_id", "hashed")));
    }

    private static void compare(AnyCommand any, List<MongoDatabase> all, int writes, String seed) {
        for (int id = 0; id < DOCUMENTS; id++) {
            BsonDocument document = any.document(id);
            all.forEach(database -> things(database).insertOne(document));
        }
        for (int i = 0; i < writes; i++) {
            for (int j = 0; j < READS_AFTER_A_WRITE; j++) {
                BsonDocument read = any.read();
                alike(all, read, seed);
            }
            BsonDocument write = any.write(DOCUMENTS + i);
            if (!alike(all, write, seed)) {
                // What a write that fails in its middle has done depends on the order of documents.
                List<BsonDocument> documents = things(all.getFirst()).find().into(new ArrayList<>());
                all.subList(1, all.size()).forEach(database -> refill(database, documents));
            }
            alike(all, ALL, seed + " after " + write.toJson());
        }
    }

    private static MongoCollection<BsonDocument> things(MongoDatabase database) {
        return database.getCollection(AnyCommand.COLLECTION, BsonDocument.class);
    }

    private static void refill(MongoDatabase database, List<BsonDocument> documents) {
        things(database).deleteMany(new BsonDocument());
        if (!documents.isEmpty()) {
            things(database).insertMany(documents);
        }
    }

    /** @return whether the command succeeded, on all */
    private static boolean alike(List<MongoDatabase> all, BsonDocument command, String seed) {
        List<String> answers =
                all.stream().map(database -> answer(database, command)).toList();
        assertThat(answers.subList(1, answers.size()))
                .as("%s: %s", seed, command.toJson())
                .containsOnly(answers.getFirst());
        return !answers.getFirst().equals("fails");
    }

    private static String answer(MongoDatabase database, BsonDocument command) {
        try {
            BsonDocument reply = database.runCommand(command, BsonDocument.class);
            if (reply.containsKey("writeErrors")) {
                return "fails";
            }
            if (reply.containsKey("cursor")) {
                BsonArray batch = reply.getDocument("cursor").getArray("firstBatch");
                assertThat(reply.getDocument("cursor").getInt64("id").getValue())
                        .isZero();
                return shown(batch, command);
            }
            if (reply.containsKey("values")) {
                return shown(reply.getArray("values"), command);
            }
            return reply.getOrDefault("n", reply.getOrDefault("value", new BsonString(""))) + " "
                    + reply.get("nModified");
        } catch (MongoCommandException e) {
            return "fails";
        }
    }

    private static String shown(BsonArray values, BsonDocument command) {
        // Which of several strings that are equal by the collation stands for them depends on the order of documents.
        boolean small = command.containsKey("collation");
        List<String> all = new ArrayList<>();
        values.forEach(value -> all.add(small ? shown(value).toLowerCase(Locale.ROOT) : shown(value)));
        if (!command.containsKey("sort")) {
            all.sort(null);
        }
        return String.join("\n", all);
    }

    /** Which of several equal numbers stands for them depends on the order of documents, and so does a sum's last digit. */
    private static String shown(BsonValue value) {
        if (value.isNumber() || value.isDecimal128()) {
            double number = value.isDecimal128()
                    ? value.asDecimal128().getValue().doubleValue()
                    : value.asNumber().doubleValue();
            return Double.isFinite(number)
                    ? new BigDecimal(number, new MathContext(12))
                            .stripTrailingZeros()
                            .toPlainString()
                    : Double.toString(number);
        }
        if (value.isArray()) {
            return "["
                    + String.join(
                            ", ",
                            value.asArray().stream()
                                    .map(DifferentialTest::shown)
                                    .toList()) + "]";
        }
        if (value.isDocument()) {
            StringBuilder text = new StringBuilder("{");
            for (Map.Entry<String, BsonValue> field : value.asDocument().entrySet()) {
                text.append(field.getKey())
                        .append(": ")
                        .append(shown(field.getValue()))
                        .append(", ");
            }
            return text.append('}').toString();
        }
        return value.toString();
    }
}
