package io.ostraka.bench.compare;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.bench.cluster.ProcessCluster;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * One side of a comparison. Both sides acknowledge writes after a majority has synced them to disk.
 */
@NullMarked
record Deployment(ProcessCluster processes, MongoClient client, boolean sharded, boolean insertionOrder) {
    private static final int LOAD_BATCH = 5_000;

    static Deployment start(ProcessCluster processes, String shape) throws IOException {
        String[] cache = {"--wiredTigerCacheSizeGB", "1"};

        long start = System.nanoTime();
        MongoClient client = switch (shape) {
            case "member" -> processes.startUnsharded(1, cache);
            case "replicas" -> processes.startUnsharded(3, cache);
            case "shards", "insertion" -> processes.start(3, 1, cache);
            default ->
                throw new IllegalArgumentException(
                        "The shape must be member, replicas, shards or insertion, not " + shape);
        };
        Deployment deployment = new Deployment(
                processes, client, isSharded(shape), shape.equals("insertion") && !processes.runsMongodb());
        double startSeconds = (System.nanoTime() - start) / 1e9;
        deployment.reset();
        processes.awaitIdle();
        System.out.printf(
                Locale.ROOT,
                "Ready after %.1f s, idle after %.1f s%n",
                startSeconds,
                (System.nanoTime() - start) / 1e9);
        return deployment;
    }

    static boolean isSharded(String shape) {
        return shape.equals("shards") || shape.equals("insertion");
    }

    /** Leaves an empty database. */
    void reset() {
        client.getDatabase("bench").drop();
        if (sharded) {
            admin("{enableSharding: 'bench', primaryShard: 'shard0'}");
        }
    }

    MongoCollection<RawBsonDocument> collection(String name) {
        return client.getDatabase("bench")
                .getCollection(name, RawBsonDocument.class)
                .withWriteConcern(WriteConcern.MAJORITY);
    }

    MongoCollection<RawBsonDocument> orders() {
        return collection("orders");
    }

    void admin(String command) {
        ProcessCluster.admin(client, command);
    }

    void run(String command) {
        client.getDatabase("bench").runCommand(Document.parse(command));
    }

    /** Creates an indexed collection of orders, sharded by a hashed field where there are shards. */
    void createOrders(String name, String shardKey) {
        shardOrders(name, shardKey);
        indexOrders(name);
    }

    void shardOrders(String name, String shardKey) {
        if (sharded) {
            admin("{shardCollection: 'bench." + name + "', key: {" + shardKey + ": 'hashed'}"
                    + (insertionOrder ? ", layout: 'insertion'}" : "}"));
        }
    }

    void indexOrders(String name) {
        collection(name).createIndex(Document.parse("{customer: 1, at: -1}"));
        collection(name).createIndex(Document.parse("{total: 1}"));
    }

    int insert(String name, List<RawBsonDocument> documents) {
        return collection(name)
                .insertMany(documents, new InsertManyOptions().ordered(false))
                .getInsertedIds()
                .size();
    }

    /** Inserts documents and returns the nanoseconds spent waiting for the server. */
    long fill(String collection, int count, IntFunction<RawBsonDocument> generator) {
        long nanos = 0;
        for (int from = 0; from < count; from += LOAD_BATCH) {
            List<RawBsonDocument> batch = Orders.range(from, Math.min(LOAD_BATCH, count - from), generator);
            long start = System.nanoTime();
            Answers.checkEqual("load", insert(collection, batch), batch.size());
            nanos += System.nanoTime() - start;
        }
        return nanos;
    }
}
