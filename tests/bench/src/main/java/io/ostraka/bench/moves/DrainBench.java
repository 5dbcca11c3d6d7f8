package io.ostraka.bench.moves;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Sorts;
import io.ostraka.bench.processes.KeptDirectory;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.bson.Document;
import org.bson.types.Binary;

/**
 * One of three shards of one member holds everything, three tenths of it under one value of the key, which no chunk can be
 * split by: how long it takes to drain and remove it.
 */
public final class DrainBench {
    private static final int FILLER = 10_000;
    private static final int BATCH = 500;
    private static final Duration PAUSE = Duration.ofMillis(100);

    private DrainBench() {}

    /** @param megabytes of documents */
    public static void run(int megabytes) throws IOException, InterruptedException {
        int documents = megabytes * 1_000_000 / FILLER;
        try (ServerLog _ = ServerLog.quiet(System.err);
                KeptDirectory directory = KeptDirectory.create();
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(3).withFolder(directory.path()));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Document unused = admin(client, "{balancerStop: 1}");
            unused = admin(client, "{enableSharding: 'bench', primaryShard: 'shard0'}");
            unused = admin(client, "{shardCollection: 'bench.things', key: {k: 1}}");
            MongoCollection<Document> things = client.getDatabase("bench").getCollection("things");
            Binary filler = new Binary(new byte[FILLER]);
            for (int i = 0; i < documents; i += BATCH) {
                List<Document> batch = new ArrayList<>();
                for (int j = i; j < i + BATCH; j++) {
                    int key = j % 10 < 3 ? -1 : (int) (j * 7_919L % documents);
                    batch.add(new Document("k", key).append("filler", filler));
                }
                things.insertMany(batch);
            }
            long chunks = client.getDatabase("config").getCollection("chunks").countDocuments();
            long began = System.nanoTime();
            unused = admin(client, "{balancerStart: 1}");
            while (!"completed".equals(admin(client, "{removeShard: 'shard0'}").getString("state"))) {
                Thread.sleep(PAUSE);
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            Document last = client.getDatabase("config")
                    .getCollection("changelog")
                    .find(Document.parse("{what: 'moveChunk.commit'}"))
                    .sort(Sorts.descending("details.counts.clonedBytes"))
                    .first();
            System.out.printf(
                    Locale.ROOT,
                    "%d MB in %d chunks, the largest %d MB, drained in %.1f s, %.1f MB/s; %d documents are there%n",
                    megabytes,
                    chunks,
                    last.get("details", Document.class)
                                    .get("counts", Document.class)
                                    .getLong("clonedBytes")
                            / 1_000_000,
                    seconds,
                    megabytes / seconds,
                    things.countDocuments());
        }
    }

    private static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }
}
