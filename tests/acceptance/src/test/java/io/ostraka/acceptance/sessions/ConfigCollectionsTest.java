package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.CursorType;
import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CreateCollectionOptions;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retries, transactions and cursors on a collection that a router keeps on the config servers. */
@ExtendWith(SharedCluster.class)
class ConfigCollectionsTest {
    private static final String BULK_WRITE = "{bulkWrite: 1, nsInfo: [{ns: 'admin.forwarded'}], ops: ["
            + "{update: 0, filter: {}, updateMods: {$inc: {n: 1}}}, {update: 0, filter: {}, updateMods: {$inc: {n: 2}}}]}";

    private MongoDatabase admin;
    private MongoCollection<Document> collection;

    @BeforeEach
    void connect(SharedCluster shared) {
        admin = shared.client().getDatabase("admin");
        collection = admin.getCollection("forwarded");
    }

    @AfterEach
    void drop() {
        collection.drop();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                BULK_WRITE,
                "{update: 'forwarded', updates: [{q: {}, u: {$inc: {n: 1}}}, {q: {}, u: {$inc: {n: 2}}}]}",
                "{findAndModify: 'forwarded', update: {$inc: {n: 3}}}"
            })
    void retryIsAppliedOnce(String command, SharedCluster shared) {
        collection.insertOne(new Document("n", 0));
        try (ClientSession session = shared.client().startSession()) {
            Document write = Document.parse(command)
                    .append("txnNumber", session.getServerSession().advanceTransactionNumber());
            admin.runCommand(session, write);
            admin.runCommand(session, write);
        }
        assertThat(collection.find().first()).containsEntry("n", 3);
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(
            strings = {
                "{update: 'forwarded', updates: [{q: {}, u: {$inc: {n: 1}}, upsert: true}]}",
                "{findAndModify: 'forwarded', update: {$inc: {n: 1}}, upsert: true}"
            })
    void routerRetriesAnInterruptedWrite(String command, @TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client();
                MongoClient config = ClusterByHand.direct(cluster.configServer());
                ClientSession session = client.startSession()) {
            String interrupt = """
                    {configureFailPoint: 'failCommand', mode: @, data: {failCommands: ['update', 'findAndModify'],
                     namespace: 'admin.forwarded', failInternalCommands: true, errorCode: 11602}}""";
            MongoDatabase routed = client.getDatabase("admin");
            Document write = Document.parse(command)
                    .append("txnNumber", session.getServerSession().advanceTransactionNumber());
            new Admin(config).run(interrupt.replace("@", "'alwaysOn'"));
            // The router cannot know the outcome, so it must not add NoWritesPerformed.
            assertThatThrownBy(() -> routed.runCommand(session, write))
                    .isInstanceOfSatisfying(
                            MongoException.class,
                            error -> assertThat(error.getErrorLabels()).containsExactly("RetryableWriteError"));
            new Admin(config).run(interrupt.replace("@", "{times: 1}"));
            routed.runCommand(session, write);
            assertThat(routed.getCollection("forwarded").find().first()).containsEntry("n", 1);
        }
    }

    @Test
    void bulkWriteDoesNotEscapeItsTransaction(SharedCluster shared) {
        collection.insertOne(new Document("n", 0));
        try (ClientSession session = shared.client().startSession()) {
            session.startTransaction();
            assertThat(admin.runCommand(session, Document.parse(BULK_WRITE))).containsEntry("nErrors", 1);
        }
        assertThat(collection.find().first()).containsEntry("n", 0);
    }

    @Test
    void tailableCursorReturnsAPartialBatch() {
        admin.createCollection(
                "forwarded", new CreateCollectionOptions().capped(true).sizeInBytes(4096));
        collection.insertOne(new Document("n", 0));
        try (var cursor = collection
                .find()
                .cursorType(CursorType.TailableAwait)
                .maxTime(1, TimeUnit.MINUTES)
                .cursor()) {
            assertThat(cursor.next()).containsEntry("n", 0);
            collection.insertOne(new Document("n", 1));
            assertThat(cursor.next()).containsEntry("n", 1);
        }
    }

    @Test
    void userDocumentStaysOutOfTheSessionRecords(SharedCluster shared) {
        admin.runCommand(Document.parse("{createUser: 'forwarded', pwd: 'secret', roles: []}"));
        try (ClientSession session = shared.client().startSession()) {
            assertThat(admin.getCollection("system.users").findOneAndDelete(session, new Document("user", "forwarded")))
                    .containsKey("credentials");
        }
        assertThat(shared.client()
                        .getDatabase("config")
                        .getCollection("transactions")
                        .find()
                        .map(Document::toJson))
                .noneMatch(record -> record.contains("storedKey"));
    }
}
