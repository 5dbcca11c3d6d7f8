package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedCluster.class)
class ChunkSizeChangeTest {
    @Test
    @Tag("long")
    void keysThatExceedOneMessageAreSampledAndSplit(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{shardCollection: 'longKeys.c', key: {k: 1}}");
        shared.client()
                .getDatabase("config")
                .getCollection("collections")
                .updateOne(new Document("_id", "longKeys.c"), Document.parse("{$set: {noBalance: true}}"));
        var collection = shared.client().getDatabase("longKeys").getCollection("c");
        for (int i = 0; i < 190; i++) {
            collection.insertOne(new Document("k", i + "x".repeat(270_000)));
        }
        assertThat(admin.run(
                        "{reshardCollection: 'longKeys.c', key: {k: 1, _id: 1}, dryRun: true, numInitialChunks: 2}"))
                .containsEntry("sampledDocuments", 58);
        collection.deleteMany(Document.parse("{k: {$lt: '7'}}"));
        admin.run("{configureCollectionBalancing: 'longKeys.c', chunkSize: 1}");
        collection.insertOne(new Document("k", "0".repeat(270_000)));
        Awaiting.await(() -> admin.chunks("longKeys.c").size() > 30);
        shared.client().getDatabase("longKeys").drop();
    }

    @Test
    void aChunkSplitsAfterItsSizeLimitIsLowered(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{shardCollection: 'lowered.c', key: {_id: 1}}");
        for (int megabytes : List.of(64, 1)) {
            assertThat(admin.chunks("lowered.c")).hasSize(1);
            admin.run(new Document("configureCollectionBalancing", "lowered.c").append("chunkSize", megabytes));
            shared.client()
                    .getDatabase("lowered")
                    .getCollection("c")
                    .insertMany(Stream.generate(() -> new Document("text", "x".repeat(50_000)))
                            .limit(40)
                            .toList());
        }
        Awaiting.await(() -> admin.chunks("lowered.c").size() > 1);
        shared.client().getDatabase("lowered").drop();
    }
}
