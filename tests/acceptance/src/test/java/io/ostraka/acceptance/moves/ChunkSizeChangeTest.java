package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDateTime;
import org.bson.Document;
import org.bson.types.MinKey;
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
        // A reply holds 58 keys, and the donor is sampled once for each of the two recipients.
        assertThat(admin.run(
                        "{reshardCollection: 'longKeys.c', key: {k: 1, _id: 1}, dryRun: true, numInitialChunks: 2}"))
                .containsEntry("sampledDocuments", 2 * 58);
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
            insertTwoMegabytes(shared.client(), "lowered", "c");
        }
        Awaiting.await(() -> admin.chunks("lowered.c").size() > 1);
        shared.client().getDatabase("lowered").drop();
    }

    @Test
    void anIdleChunkSplitsAfterItsSizeLimitIsLowered(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        // The second collection's split shows that the splitter has checked the first.
        admin.run("{enableSharding: 'idle'}");
        for (String name : List.of("a", "b")) {
            insertTwoMegabytes(shared.client(), "idle", name);
            admin.run("{shardCollection: 'idle." + name + "', key: {_id: 1}}");
        }
        for (String namespace : List.of("idle.b", "idle.a")) {
            admin.run(new Document("configureCollectionBalancing", namespace).append("chunkSize", 1));
            Awaiting.await(() -> admin.chunks(namespace).size() > 1);
        }
        shared.client().getDatabase("idle").drop();
    }

    @Test
    @Tag("long")
    void theChunkSizeOfTheClusterReachesAnIdleShard() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start();
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
            insertTwoMegabytes(client, "d", "c");
            client.getDatabase("config")
                    .runCommand(
                            Document.parse(
                                    "{update: 'settings', updates: [{q: {_id: 'chunksize'}, u: {$set: {value: 1}}, upsert: true}]}"));
            Awaiting.await(() -> admin.chunks("d.c").size() > 1);
        }
    }

    @Test
    void raisingTheSizeLimitClearsTheJumboFlag(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{shardCollection: 'raised.c', key: {missing: 1}}");
        insertTwoMegabytes(shared.client(), "raised", "c");
        admin.run("{configureCollectionBalancing: 'raised.c', chunkSize: 1}");
        Awaiting.await(() -> admin.chunks("raised.c").getFirst().containsKey("jumbo"));
        admin.run("{configureCollectionBalancing: 'raised.c', chunkSize: 64}");
        Awaiting.await(() -> !admin.chunks("raised.c").getFirst().containsKey("jumbo"));
        shared.client().getDatabase("raised").drop();
    }

    /** The splitter estimates other collections of this size, instead of scanning them. */
    @Test
    void aSealedTimeSeriesIsSplit(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{enableSharding: 'sealedSplit', primaryShard: 'shard0'}");
        var database = shared.client().getDatabase("sealedSplit");
        database.runCommand(Document.parse("{create: 'c', timeseries: {timeField: 't', metaField: 'k'}}"));
        database.getCollection("c")
                .insertMany(IntStream.range(0, 20_000)
                        .mapToObj(i -> new Document("k", i % 20)
                                .append("t", new BsonDateTime(i))
                                .append("text", "x".repeat(500)))
                        .toList());
        admin.run("{shardCollection: 'sealedSplit.c', key: {k: 1}}");
        try (MongoClient shard = MongoClients.create(shared.cluster().shardConnectionString(0))) {
            shard.getDatabase("sealedSplit").runCommand(new Document("compact", "c"));
        }
        admin.run("{configureCollectionBalancing: 'sealedSplit.c', chunkSize: 8}");
        Awaiting.await(() -> admin.chunks("sealedSplit.c").size() > 1);
        database.drop();
    }

    private static void insertTwoMegabytes(MongoClient client, String database, String collection) {
        client.getDatabase(database)
                .getCollection(collection)
                .insertMany(Stream.generate(() -> new Document("text", "x".repeat(50_000)))
                        .limit(40)
                        .toList());
    }

    @Test
    void aSplitKeepsEqualKeysTogetherAndFlagsJumboChunks(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        var collection = shared.client().getDatabase("skipped").getCollection("c");
        collection.createIndex(Document.parse("{k: 1, _id: -1}"));
        List<String> keys = List.of("a", "a\0", "b");
        for (String key : keys) {
            collection.insertMany(Stream.generate(() -> new Document("k", key).append("text", "x".repeat(50_000)))
                    .limit(30)
                    .toList());
        }
        admin.run("{shardCollection: 'skipped.c', key: {k: 1}}");
        admin.run("{configureCollectionBalancing: 'skipped.c', chunkSize: 1}");

        Awaiting.await(() -> admin.chunks("skipped.c").size() > 1);
        assertThat(admin.chunks("skipped.c"))
                .<Object>map(chunk -> chunk.get("min", Document.class).get("k"))
                .containsExactlyInAnyOrder(new MinKey(), keys.get(1), keys.get(2));
        Awaiting.await(() -> admin.chunks("skipped.c").stream().allMatch(chunk -> chunk.containsKey("jumbo")));
        shared.client().getDatabase("skipped").drop();
    }
}
