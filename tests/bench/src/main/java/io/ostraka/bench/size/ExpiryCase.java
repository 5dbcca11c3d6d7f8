package io.ostraka.bench.size;

import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Sends the same inserts to two members, of which one expires them, and compares what RocksDB writes. */
@NullMarked
final class ExpiryCase {
    private static final long RETENTION_SECONDS = 90;
    private static final int BATCHES_PER_SECOND = 4;

    private ExpiryCase() {}

    static void run() throws IOException {
        // Scaled down with the retention, which is usually far longer than both.
        String[] periods = {
            "--setParameter", "ttlMonitorSleepSecs=2", "--setParameter", "minSnapshotHistoryWindowInSeconds=5"
        };
        try (Server expiring = SizeBench.ostraka(0, periods);
                Server growing = SizeBench.ostraka(1, periods)) {
            List<Server> both = List.of(expiring, growing);
            for (Server server : both) {
                server.initiate();
                server.collection("events").createIndex(Indexes.ascending("tenant", "_id"));
            }
            growing.collection("events").createIndex(Indexes.ascending("at"));
            expiring.collection("events")
                    .createIndex(
                            Indexes.ascending("at"),
                            new IndexOptions().expireAfter(RETENTION_SECONDS, TimeUnit.SECONDS));
            long batches = RETENTION_SECONDS * BATCHES_PER_SECOND;
            insert(both, 0, batches);
            long with = -written(expiring);
            long without = -written(growing);
            insert(both, batches, 3 * batches);
            with += written(expiring);
            without += written(growing);
            SizeBench.print(
                    "Flushes and compactions write %d MB with expiry and %d MB without, ratio %.2f; %d and %d events remain",
                    with >> 20,
                    without >> 20,
                    (double) with / without,
                    expiring.collection("events").estimatedDocumentCount(),
                    growing.collection("events").estimatedDocumentCount());
        }
    }

    private static long written(Server server) {
        return server.rocksdb("flushWrittenBytes") + server.rocksdb("compactionWrittenBytes");
    }

    private static void insert(List<Server> servers, long firstBatch, long endBatch) {
        long start = System.nanoTime();
        for (long batch = firstBatch; batch < endBatch; batch++) {
            double due = (double) (batch - firstBatch) / BATCHES_PER_SECOND;
            SizeBench.await(() -> SizeBench.secondsSince(start) >= due);
            List<BsonDocument> events = Events.batch(batch * Events.BATCH, Events.BATCH);
            events.forEach(event -> event.put("at", new BsonDateTime(Clock.SYSTEM.wallMillis())));
            servers.forEach(server -> server.collection("events").insertMany(events));
        }
    }
}
