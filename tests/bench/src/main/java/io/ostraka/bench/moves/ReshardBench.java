package io.ostraka.bench.moves;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.bench.processes.KeptDirectory;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.bson.Document;
import org.bson.types.Binary;

/**
 * A collection of documents of 1 KB with one secondary index on three shards of one member, all in this process, is resharded
 * reversibly and reverted several times, while one client updates one document after the other: how long it takes, and for how long that
 * client waits at the most.
 */
public final class ReshardBench {
    private static final int SHARDS = 3;
    private static final String NAMESPACE = "bench.things";
    private static final int FILLER = 920;
    private static final int BATCH = 1_024;
    private static final int ROUNDS = 3;

    private ReshardBench() {}

    /** @param megabytes of documents */
    public static void run(int megabytes) throws IOException, InterruptedException {
        int documents = megabytes * 1_024;
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(SHARDS).withChunkMegabytes(1_024);
        try (ServerLog _ = ServerLog.quiet(System.err);
                KeptDirectory directory = KeptDirectory.create();
                EmbeddedCluster cluster = EmbeddedCluster.start(settings.withFolder(directory.path()));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoCollection<Document> things = client.getDatabase("bench").getCollection("things");
            admin(client, new Document("balancerStop", 1));
            admin(client, new Document("shardCollection", NAMESPACE).append("key", new Document("_id", "hashed")));
            String unused = things.createIndex(Indexes.ascending("a"));
            Binary filler = new Binary(new byte[FILLER]);
            for (int i = 0; i < documents; i += BATCH) {
                List<Document> batch = new ArrayList<>();
                for (int id = i; id < i + BATCH; id++) {
                    batch.add(new Document("_id", id)
                            .append("a", id * 7L % documents)
                            .append("n", 0)
                            .append("filler", filler));
                }
                // In any order: an ordered one on a hashed key waits for each of its neighbours.
                things.insertMany(batch, new InsertManyOptions().ordered(false));
            }
            try (Writer writer = new Writer(things, documents)) {
                for (int round = 0; round < ROUNDS; round++) {
                    String reshard = "{reshardCollection: '" + NAMESPACE + "', key: {a: 1}, reversible: true";
                    Document estimate =
                            client.getDatabase("admin").runCommand(Document.parse(reshard + ", dryRun: true}"));
                    System.out.println("dry run: " + estimate.get("estimatedSeconds") + " s for " + megabytes + " MB");
                    measure(cluster, client, writer, Document.parse(reshard + "}"));
                    measure(cluster, client, writer, new Document("revertReshardCollection", NAMESPACE));
                }
            }
        }
    }

    private static void measure(EmbeddedCluster cluster, MongoClient client, Writer writer, Document command) {
        long before = writer.longest();
        long began = System.nanoTime();
        admin(client, command);
        System.out.printf(
                Locale.ROOT,
                "%s: %.1f s; writes blocked for %d ms; the longest update took %.0f ms, %.0f ms before%n",
                command.keySet().iterator().next(),
                (System.nanoTime() - began) / 1e9,
                blockedMillis(cluster),
                writer.longest() / 1e6,
                before / 1e6);
    }

    /** What the shard says that had writers wait the longest for the last resharding. */
    private static long blockedMillis(EmbeddedCluster cluster) {
        long longest = 0;
        for (int shard = 0; shard < SHARDS; shard++) {
            try (MongoClient direct = MongoClients.create(cluster.shardConnectionString(shard))) {
                Document status = direct.getDatabase("admin").runCommand(new Document("serverStatus", 1));
                longest = Math.max(
                        longest,
                        status.getEmbedded(
                                List.of("shardingStatistics", "resharding", "lastWritesBlockedMillis"), Long.class));
            }
        }
        return longest;
    }

    private static void admin(MongoClient client, Document command) {
        Document unused = client.getDatabase("admin").runCommand(command);
    }
}
