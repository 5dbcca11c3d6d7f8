package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.Layouts;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.server.process.MemberProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConcurrentMigrationsTest {
    private static final int CHUNKS = 4;

    /** Enough for two clone batches and a table file. */
    private static final int PER_CHUNK = 600;

    private ClusterByHand cluster;
    private MongoClient client;
    private Admin admin;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ClusterByHand(directory, 1);
        client = cluster.client();
        admin = new Admin(client);
        admin.run("{balancerStop: 1}");
        for (String name : List.of("old", "new")) {
            String host = cluster.set(MemberProcess.Kind.SHARD, name, 1).getFirst();
            admin.run(new Document("addShard", name + "/" + host));
            try (MongoClient direct = MongoClients.create("mongodb://" + host)) {
                new Admin(direct).run("{setParameter: 1, maxConcurrentMigrations: 4}");
                new Admin(direct).run("{setParameter: 1, backgroundWorkMaxSlowdownPercent: 1000000}");
            }
        }
        admin.run("{enableSharding: 'd', primaryShard: 'new'}");
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    private MongoCollection<Document> createOnOldShard(String name, String layout) {
        admin.run("{shardCollection: 'd." + name + "', key: {k: 1}, layout: '" + layout + "'}");
        admin.run("{moveChunk: 'd." + name + "', find: {k: 0}, to: 'old'}");
        return client.getDatabase("d").getCollection(name);
    }

    private static List<Document> documents(int count, int keys, int bytes) {
        return IntStream.range(0, count)
                .mapToObj(id -> new Document("_id", id)
                        .append("k", id % keys)
                        .append("n", -id)
                        .append("filler", "x".repeat(bytes)))
                .toList();
    }

    @Test
    void aDrainMovesSeveralRangesOfACollectionAndReportsItsRate() {
        List<Document> documents = documents(CHUNKS * PER_CHUNK, CHUNKS, 2_000);
        for (String layout : Layouts.ALL) {
            MongoCollection<Document> collection = createOnOldShard(layout, layout);
            collection.createIndex(new Document("n", 1));
            collection.insertMany(documents);
            for (int k = 1; k < CHUNKS; k++) {
                admin.run("{split: 'd." + layout + "', middle: {k: " + k + "}}");
            }
        }
        // This collection keeps the drain from ending.
        createOnOldShard("pinned", "shardKey").insertOne(documents.getFirst());
        admin.run("{setAllowMigrations: 'd.pinned', allowMigrations: false}");
        long documentBytes =
                RawDocument.of(documents.getFirst().toBsonDocument()).size();
        admin.run("{removeShard: 'old'}");
        assertThat(admin.run("{balancerCollectionStatus: 'd.shardKey'}"))
                .containsEntry("progress", new Document("approxBytesRemaining", documents.size() * documentBytes));

        admin.run("{balancerStart: 1}");
        Awaiting.await(() -> admin.config("chunks").countDocuments(new Document("shard", "old")) == 1);
        admin.run("{balancerStop: 1}");

        for (String command : List.of("removeShard", "shardDrainingStatus")) {
            assertThat(admin.run(new Document(command, "old")).get("progress", Document.class))
                    .containsEntry("approxBytesRemaining", documentBytes)
                    .containsKeys("bytesPerSecond", "estimatedSecondsRemaining");
        }
        assertThat(admin.config("actionlog").countDocuments(new Document("details.chunksMoved", CHUNKS)))
                .isEqualTo(2);
        for (String layout : Layouts.ALL) {
            MongoCollection<Document> collection = client.getDatabase("d").getCollection(layout);
            assertThat(collection.estimatedDocumentCount()).isEqualTo(documents.size());
            assertThat(collection.find().sort(new Document("n", -1)).into(new ArrayList<>()))
                    .isEqualTo(documents);
            assertThat(client.getDatabase("d").runCommand(new Document("validate", layout)))
                    .containsEntry("valid", true);
        }
    }

    @Test
    @Tag("long")
    void chunksWhoseSizeIsEstimatedStillSplit() {
        MongoCollection<Document> collection = createOnOldShard("large", "shardKey");
        admin.run("{configureCollectionBalancing: 'd.large', chunkSize: 8}");
        List<Document> documents = documents(100_000, 1_000, 600);
        for (int from = 0; from < documents.size(); from += 1_000) {
            collection.insertMany(documents.subList(from, from + 1_000));
        }
        Awaiting.await(() -> admin.chunks("d.large").size() >= 6);
    }
}
