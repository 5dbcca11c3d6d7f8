package io.ostraka.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Debezium's embedded engine snapshots a sharded collection, streams its changes and resumes from stored offsets. */
@Timeout(600)
class DebeziumTest {
    private static final int DOCUMENTS = 30;

    @TempDir
    Path directory;

    @Test
    void snapshotsStreamsAndResumes() throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoDatabase shop = client.getDatabase("shop");
            shop.runCommand(Document.parse("{create: 'orders', changeStreamPreAndPostImages: {enabled: true}}"));
            client.getDatabase("admin")
                    .runCommand(Document.parse("{shardCollection: 'shop.orders', key: {_id: 'hashed'}}"));
            MongoCollection<Document> orders = shop.getCollection("orders");
            orders.insertMany(IntStream.range(0, DOCUMENTS)
                    .mapToObj(id -> new Document("_id", id).append("items", List.of("a")))
                    .toList());

            try (Connector connector = new Connector(settings(cluster))) {
                Set<BsonValue> ids = new HashSet<>();
                for (int i = 0; i < DOCUMENTS; i++) {
                    ids.add(json(connector.next("r"), "after").get("_id"));
                }
                assertThat(ids).hasSize(DOCUMENTS);

                // This collection has no pre-images and is not captured.
                shop.getCollection("other").insertOne(new Document("_id", 1));
                shop.getCollection("other").deleteOne(new Document("_id", 1));
                orders.updateOne(new Document("_id", 1), Document.parse("{$push: {items: 'b'}}"));
                BsonDocument update = connector.next("u");
                assertThat(json(update, "before")).isEqualTo(BsonDocument.parse("{_id: 1, items: ['a']}"));
                assertThat(json(update, "after")).isEqualTo(BsonDocument.parse("{_id: 1, items: ['a', 'b']}"));
                assertThat(json(update.getDocument("updateDescription"), "updatedFields"))
                        .isEqualTo(BsonDocument.parse("{'items.1': 'b'}"));
            }

            orders.deleteOne(new Document("_id", 2));
            try (Connector connector = new Connector(settings(cluster))) {
                assertThat(json(connector.next("d"), "before").getInt32("_id").getValue())
                        .isEqualTo(2);
                try (ClientSession session = client.startSession()) {
                    session.withTransaction(() -> orders.insertOne(session, new Document("_id", 100)));
                }
                assertThat(json(connector.next("c"), "after")).isEqualTo(BsonDocument.parse("{_id: 100}"));
            }
        }
    }

    private static BsonDocument json(BsonDocument event, String field) {
        return BsonDocument.parse(event.getString(field).getValue());
    }

    private Properties settings(EmbeddedCluster cluster) {
        Properties settings = new Properties();
        settings.setProperty("name", "orders");
        settings.setProperty("connector.class", "io.debezium.connector.mongodb.MongoDbConnector");
        settings.setProperty("mongodb.connection.string", cluster.connectionString());
        settings.setProperty("topic.prefix", "test");
        settings.setProperty("collection.include.list", "shop.orders");
        settings.setProperty("capture.mode", "change_streams_update_full_with_pre_image");
        settings.setProperty("tombstones.on.delete", "false");
        settings.setProperty("converter.schemas.enable", "false");
        settings.setProperty(
                "offset.storage.file.filename", directory.resolve("offsets").toString());
        settings.setProperty("offset.flush.interval.ms", "0");
        return settings;
    }

    /** A running engine. Events become visible once their offsets are stored, so a restart must not repeat them. */
    private static final class Connector implements Closeable {
        private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
        private final CompletableFuture<String> stopped = new CompletableFuture<>();
        private final DebeziumEngine<ChangeEvent<String, String>> engine;

        Connector(Properties settings) {
            engine = DebeziumEngine.create(Json.class)
                    .using(settings)
                    .using((_, message, error) -> stopped.complete(message + ": " + error))
                    .notifying((batch, committer) -> {
                        for (ChangeEvent<String, String> event : batch) {
                            committer.markProcessed(event);
                        }
                        committer.markBatchFinished();
                        batch.stream()
                                .filter(event -> event.destination().equals("test.shop.orders"))
                                .forEach(event -> events.add(event.value()));
                    })
                    .build();
            Thread.ofPlatform().daemon().start(engine);
        }

        BsonDocument next(String operation) throws InterruptedException {
            String text = events.poll(2, TimeUnit.MINUTES);
            assertThat(text)
                    .as("next event; engine: %s", stopped.getNow("running"))
                    .isNotNull();
            BsonDocument event = BsonDocument.parse(text);
            assertThat(event.getString("op").getValue()).as("%s", text).isEqualTo(operation);
            return event;
        }

        @Override
        public void close() throws IOException {
            engine.close();
            stopped.join();
        }
    }
}
