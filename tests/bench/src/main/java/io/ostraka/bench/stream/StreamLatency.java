package io.ostraka.bench.stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.bench.processes.KeptDirectory;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.bson.Document;
import org.slf4j.LoggerFactory;

/**
 * Inserts one document after the other and looks how long after each acknowledgement its event is in the hands of a client
 * that waits for it, by the official driver: on a member, on a set of three, and through a router over three shards of which
 * one is written to.
 */
public final class StreamLatency {
    private static final int WARM = 300;

    private StreamLatency() {}

    public static void run(int inserts) throws InterruptedException {
        ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
        System.out.printf(
                "%-40s %12s %12s %12s%n", "ms from acknowledgement to event", "median", "99 of 100", "of insert");
        for (int members : new int[] {1, 3}) {
            try (KeptDirectory directory = KeptDirectory.create();
                    EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT
                            .withShards(3)
                            .withMembers(members)
                            .withFolder(directory.path()))) {
                measure("member of a set of " + members, cluster.shardConnectionString(0), inserts);
                measure("router, three shards of " + members, cluster.connectionString(), inserts);
            }
        }
    }

    private static void measure(String what, String uri, int inserts) throws InterruptedException {
        BlockingQueue<Long> arrived = new ArrayBlockingQueue<>(16);
        double[] event = new double[inserts];
        double[] insert = new double[inserts];
        try (MongoClient client = MongoClients.create(uri)) {
            MongoCollection<Document> things = client.getDatabase(uri.contains("replicaSet") ? "direct" : "streams")
                    .getCollection("things");
            things.insertOne(new Document());
            try (MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor =
                    things.watch().cursor()) {
                Thread reader = Thread.ofPlatform().daemon().start(() -> {
                    for (int i = 0; i < WARM + inserts; i++) {
                        Document seen = cursor.next().getFullDocument();
                        if (seen.getInteger("i") != i) {
                            throw new IllegalStateException("event " + i + " is of another insert: " + seen);
                        }
                        arrived.add(System.nanoTime());
                    }
                });
                for (int i = 0; i < WARM + inserts; i++) {
                    long begun = System.nanoTime();
                    things.insertOne(new Document("i", i));
                    long acknowledged = System.nanoTime();
                    long at = arrived.take();
                    if (i >= WARM) {
                        event[i - WARM] = (at - acknowledged) / 1e6;
                        insert[i - WARM] = (acknowledged - begun) / 1e6;
                    }
                }
                reader.join();
            }
        }
        Arrays.sort(event);
        Arrays.sort(insert);
        System.out.printf(
                Locale.ROOT,
                "%-40s %12.2f %12.2f %12.2f%n",
                what,
                event[inserts / 2],
                event[inserts * 99 / 100],
                insert[inserts / 2]);
    }
}
