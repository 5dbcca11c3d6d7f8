package io.ostraka.acceptance.clients;

import static com.mongodb.client.model.Filters.eq;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.changestream.FullDocument;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Details of replies that drivers, frameworks and oplog tailers depend on. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientExpectationsTest {

    private MongoClient client;
    private MongoDatabase database;
    private MongoCollection<Document> things;

    @BeforeEach
    void connect(SharedCluster shared, TestInfo test) {
        client = shared.client();
        database = client.getDatabase(test.getTestMethod().orElseThrow().getName());
        things = database.getCollection("things");
        admin("{enableSharding: 'DB', primaryShard: 'shard0'}");
        database.createCollection("things");
    }

    private void admin(String command) {
        client.getDatabase("admin").runCommand(Document.parse(command.replace("DB", database.getName())));
    }

    private void moveFourDocuments() {
        admin("{shardCollection: 'DB.things', key: {'a.b': 1}}");
        for (int b = 12; b < 16; b++) {
            things.insertOne(new Document("a", new Document("b", b)));
        }
        admin("{split: 'DB.things', middle: {'a.b': 10}}");
        admin("{moveChunk: 'DB.things', find: {'a.b': 15}, to: 'shard1', _waitForDelete: true}");
    }

    @Test
    void batchesOfAMigrationAreMarkedInTheOplog() {
        moveFourDocuments();
        for (String name : List.of("shard0", "shard1")) {
            String host = client.getDatabase("config")
                    .getCollection("shards")
                    .find(eq("_id", name))
                    .first()
                    .getString("host");
            try (MongoClient shard = MongoClients.create("mongodb://" + host.substring(host.indexOf('/') + 1))) {
                assertThat(shard.getDatabase("local")
                                .getCollection("oplog.rs")
                                .find(eq("o.applyOps.ns", things.getNamespace().getFullName()))
                                .into(new ArrayList<>()))
                        .isNotEmpty()
                        .allSatisfy(entry -> assertThat(entry).containsEntry("fromMigrate", true));
            }
        }
    }

    @Test
    void equalityOnTheParentOfAShardKeyIsTargeted() {
        moveFourDocuments();
        var query = things.find(Document.parse("{a: {b: 15}}"));
        assertThat(query).hasSize(1);
        assertThat(query.explain().getEmbedded(List.of("queryPlanner", "winningPlan", "stage"), String.class))
                .isEqualTo("SINGLE_SHARD");
    }

    @Test
    void missingGeospatialIndexErrorNamesTheField() {
        things.insertOne(Document.parse("{at: [0, 0]}"));
        assertThatThrownBy(() -> things.find(Document.parse("{at: {$nearSphere: [0, 0]}}"))
                        .first())
                .hasMessageContainingAll("291", "field=at ", "unable to find index for $geoNear");
    }

    @Test
    void strictApiErrorNamesTheCommand() {
        assertThatThrownBy(() -> database.runCommand(
                        Document.parse("{distinct: 'things', key: 'a', apiVersion: '1', apiStrict: true}")))
                .hasMessageContaining("command distinct is not in API Version 1");
    }

    @Test
    void timeSeriesIsListedWithItsUuid() {
        database.runCommand(Document.parse("{create: 'series', timeseries: {timeField: 't'}}"));
        assertThat(database.listCollections()
                        .filter(eq("name", "series"))
                        .first()
                        .get("info", Document.class))
                .containsKey("uuid");
    }

    @Test
    void transactionMayCreateAnExistingCollection() {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                database.createCollection(session, "things");
                return things.insertOne(session, new Document());
            });
        }
        assertThat(things.countDocuments()).isEqualTo(1);
    }

    @Test
    @Tag("long")
    void largestDocumentPassesThroughAStreamWithLookups() {
        try (var stream =
                things.watch().fullDocument(FullDocument.UPDATE_LOOKUP).cursor()) {
            things.insertOne(new Document("_id", 1).append("text", "x".repeat((16 << 20) - 32)));
            assertThat(stream.next().getFullDocument().getString("text").length())
                    .isEqualTo((16 << 20) - 32);
        }
        database.drop();
    }

    @Test
    @Tag("long")
    void transactionOf48MegabytesCommits() {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            for (int i = 0; i < 48; i++) {
                things.insertOne(session, new Document("text", "x".repeat(1 << 20)));
            }
            session.commitTransaction();
        }
        assertThat(things.countDocuments()).isEqualTo(48);
        database.drop();
    }
}
