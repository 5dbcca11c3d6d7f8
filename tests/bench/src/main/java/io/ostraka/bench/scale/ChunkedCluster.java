package io.ostraka.bench.scale;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.sharding.catalog.ChunkSplits;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Real processes with two shards, each of which owns half the chunks of one small collection. */
@NullMarked
final class ChunkedCluster implements AutoCloseable {
    static final String NAMESPACE = "bench.things";
    /** The distance between the bounds of neighboring chunks. */
    static final int STEP = 1_000;

    private static final int DOCUMENTS = 100;
    private static final long SPLIT_TIMEOUT_MILLIS = 120_000;

    private final ProcessCluster processes = new ProcessCluster(Installation.THIS_BUILD);
    private final MongoClient router;
    private final int chunks;

    ChunkedCluster(int chunks) throws IOException {
        this.chunks = chunks;
        router = processes.start(2, 1);
        admin("{enableSharding: 'bench', primaryShard: 'shard0'}");
    }

    int chunks() {
        return chunks;
    }

    ProcessCluster processes() {
        return processes;
    }

    MongoClient router() {
        return router;
    }

    MongoCollection<Document> things() {
        return router.getDatabase("bench").getCollection("things");
    }

    void admin(String command) {
        var _ = ProcessCluster.admin(router, command);
    }

    static String bound(int chunk) {
        return "{k: " + chunk * STEP + "}";
    }

    /** Replaces the collection with a new one. */
    void create() {
        things().drop();
        admin("{shardCollection: '" + NAMESPACE + "', key: {k: 1}}");
        admin("{split: '" + NAMESPACE + "', middle: " + bound(chunks / 2) + "}");
        move(chunks / 2, "shard1");
        split(1, chunks / 2);
        split(chunks / 2 + 1, chunks);
        things().insertMany(IntStream.range(0, DOCUMENTS)
                .mapToObj(id -> new Document("_id", id).append("k", id * (chunks / DOCUMENTS) * STEP))
                .toList());
    }

    void move(int chunk, String to) {
        admin("{moveChunk: '" + NAMESPACE + "', find: " + bound(chunk) + ", to: '" + to + "'}");
    }

    /** Sends the request of a shard's splitter, because the split command takes only one point. */
    private void split(int from, int to) {
        Document row = Objects.requireNonNull(router.getDatabase("config")
                .getCollection("collections")
                .find(new Document("_id", NAMESPACE))
                .first());
        Document version = new Document("e", row.get("lastmodEpoch"))
                .append("t", row.get("timestamp"))
                .append("v", new BsonTimestamp(1, 0));
        String config = processes.configServer().host;
        Clock clock = Clock.SYSTEM;
        try (ClusterClient client = new ClusterClient(new ClusterClient.Parts(
                new Sockets(FrameBounds.DEFAULT, clock),
                ProcessSettings.OPEN_KEY,
                new HybridClock(clock),
                clock,
                Ids.system(),
                ClientLimits.DEFAULT))) {
            for (int first = from; first < to; first += ChunkSplits.MAX_POINTS) {
                List<Document> points = IntStream.range(first, Math.min(to, first + ChunkSplits.MAX_POINTS))
                        .mapToObj(chunk -> new Document("k", chunk * STEP))
                        .toList();
                Document command = new Document("_configsvrCommitSplit", NAMESPACE)
                        .append("version", version)
                        .append("points", points);
                var _ = client.run(
                        config,
                        "admin",
                        RawDocument.of(command.toBsonDocument()),
                        Operation.ofProcess("bench", "admin", Deadline.in(clock, SPLIT_TIMEOUT_MILLIS)));
            }
        }
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
