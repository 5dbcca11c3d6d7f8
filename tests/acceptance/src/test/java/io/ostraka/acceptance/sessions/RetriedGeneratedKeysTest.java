package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A retryable write inserts once, although each attempt generates another shard key value. */
@Timeout(120)
class RetriedGeneratedKeysTest {
    private static final int WRITES = 12;

    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static Admin admin;
    private static MongoDatabase database;

    private record Sent(ClientSession session, Document command, Document reply) {}

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2).withRouters(2));
        client = MongoClients.create(cluster.connectionString());
        admin = new Admin(client);
        admin.run("{balancerStop: 1}");
        database = client.getDatabase("retried");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            id       | {_id: 'hashed'}       | {_id: {$in: [1, 2]}}       | {$set: {n: 1}}
            laterId  | {t: 1, _id: 'hashed'} | {t: 1, _id: {$in: [1, 2]}} | {$set: {n: 1}}
            unsetId  | {_id: 'hashed'}       | {n: {$gt: 0}}              | {$unset: {_id: 1}}
            date     | {k: 'hashed'}         | {k: {$in: [1, 2]}}         | {$currentDate: {k: {$type: 'timestamp'}}}
            now      | {k: 'hashed'}         | {k: {$in: [1, 2]}}         | [{$set: {k: '$$NOW'}}]
            random   | {k: 'hashed'}         | {k: {$in: [1, 2]}}         | [{$set: {k: {$toString: {$rand: {}}}}}]
            equality | {k: 'hashed'}         | {k: 1}                     | [{$set: {k: {$toString: {$rand: {}}}}}]
            noMatch  | {k: 'hashed'}         | {k: {$in: []}}             | [{$set: {k: {$toString: {$rand: {}}}}}]
            """)
    void anUpsertInsertsOnce(String collection, String key, String filter, String update) {
        shard(collection, key);
        List<Sent> sent = send(
                String.format(
                        Locale.ROOT,
                        "{update: '%s', updates: [{q: %s, u: %s, upsert: true}]}",
                        collection,
                        filter,
                        update),
                String.format(
                        Locale.ROOT,
                        "{findAndModify: '%s', query: %s, update: %s, upsert: true, new: true}",
                        collection,
                        filter,
                        update));
        checkRetries(collection, sent, sent.size());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            insert      | {_id: 'hashed'}
            laterInsert | {t: 1, _id: 'hashed'}
            """)
    void anInsertWithoutAnIdInsertsOnce(String collection, String key) {
        shard(collection, key);
        String insert = "{insert: '%s', documents: [%s], ordered: %s}";
        String documents = "{t: 1}, ".repeat(20);
        List<Sent> sent = send(
                String.format(Locale.ROOT, insert, collection, documents, true),
                String.format(Locale.ROOT, insert, collection, documents, false));
        assertThat(database.getCollection(collection)
                        .aggregate(List.of(Document.parse("{$collStats: {count: {}}}")))
                        .map(shard -> shard.get("count", Number.class).intValue()))
                .hasSize(2)
                .allMatch(count -> count > 0);
        checkRetries(collection, sent, 20 * sent.size());
    }

    /** A later attempt's ObjectId could fall into the last chunk, so that chunk's owner stores the results. */
    @Test
    void anInsertBelowAChunkOfFutureIdsIsHandedOver() {
        shard("ranged", "{_id: 1}");
        admin.run("{split: 'retried.ranged', middle: {_id: ObjectId('f00000000000000000000000')}}");
        moveToOtherShard("ranged", admin.chunks("retried.ranged").getLast());
        database.runCommand(Document.parse("{collMod: 'ranged', validator: {invalid: {$exists: false}}}"));
        String insert = "{insert: 'ranged', documents: [{n: 1}, {$n: {}}, {invalid: 1}, {n: 2}], %s: true}";
        List<Sent> sent = send(
                String.format(Locale.ROOT, insert, "ordered"),
                String.format(Locale.ROOT, insert, "bypassDocumentValidation"));
        assertThat(sent.get(0).reply()).containsEntry("n", 2).doesNotContainKey("upserted");
        assertThat(sent.get(0).reply().getList("writeErrors", Document.class))
                .singleElement()
                .satisfies(error -> assertThat(error).containsEntry("index", 2).containsEntry("code", 121));
        assertThat(sent.get(1).reply()).containsEntry("n", 4).doesNotContainKeys("upserted", "writeErrors");
        checkRetries("ranged", sent, 6 * WRITES);
    }

    @Test
    void aRetryAfterARestartInsertsNothing() {
        shard("restarted", "{_id: 'hashed'}");
        List<Sent> sent = send(
                "{insert: 'restarted', documents: [{n: 1}]}",
                "{update: 'restarted', updates: [{q: {_id: {$in: [1, 2]}}, u: {$set: {n: 1}}, upsert: true}]}");
        cluster.faults().restart("shard0");
        cluster.faults().restart("shard1");
        checkRetries("restarted", sent, sent.size());
    }

    /** Divides the hash values between both shards. A key that starts with {@code t} is divided within {@code t: 1}. */
    private static void shard(String collection, String key) {
        admin.run(String.format(Locale.ROOT, "{shardCollection: 'retried.%s', key: %s}", collection, key));
        if (Document.parse(key).containsKey("t")) {
            admin.run(String.format(
                    Locale.ROOT, "{split: 'retried.%s', middle: {t: 1, _id: NumberLong(0)}}", collection));
            moveToOtherShard(collection, admin.chunks("retried." + collection).getFirst());
        }
    }

    private static List<Sent> send(String... commands) {
        List<Sent> sent = new ArrayList<>();
        for (int write = 0; write < WRITES; write++) {
            for (String text : commands) {
                ClientSession session = client.startSession();
                Document command = Document.parse(text)
                        .append("txnNumber", session.getServerSession().advanceTransactionNumber());
                sent.add(new Sent(session, command, database.runCommand(session, command)));
            }
        }
        return sent;
    }

    /** Retries each write, and again after each chunk has migrated. */
    private static void checkRetries(String collection, List<Sent> sent, int documents) {
        retry(sent);
        assertThat(database.getCollection(collection).countDocuments()).isEqualTo(documents);
        for (Document chunk : admin.chunks("retried." + collection)) {
            moveToOtherShard(collection, chunk);
            retry(sent);
        }
        assertThat(database.getCollection(collection).countDocuments()).isEqualTo(documents);
        sent.forEach(each -> each.session().close());
    }

    private static void retry(List<Sent> sent) {
        for (Sent each : sent) {
            Document reply = database.runCommand(each.session(), each.command());
            for (String field : List.of("n", "upserted", "value", "lastErrorObject")) {
                assertThat(reply.get(field)).as(field).isEqualTo(each.reply().get(field));
            }
        }
    }

    private static void moveToOtherShard(String collection, Document chunk) {
        admin.run(new Document("moveChunk", "retried." + collection)
                .append("bounds", List.of(chunk.get("min"), chunk.get("max")))
                .append("to", chunk.getString("shard").equals("shard0") ? "shard1" : "shard0"));
    }
}
