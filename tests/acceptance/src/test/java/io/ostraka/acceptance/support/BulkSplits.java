package io.ostraka.acceptance.support;

import io.ostraka.sharding.catalog.ChunkSplits;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;

/** Creates many chunks quickly, with the request that a shard's splitter sends. */
public final class BulkSplits {
    private BulkSplits() {}

    /** Splits one chunk at the ascending bounds with the numbers from {@code from} to just before {@code to}. */
    public static void split(
            Admin admin, String configPrimary, String namespace, int from, int to, IntFunction<Document> bound) {
        Document row = admin.row(namespace);
        Document version = new Document("e", row.get("lastmodEpoch"))
                .append("t", row.get("timestamp"))
                .append("v", new BsonTimestamp(1, 0));
        try (AsCluster cluster = new AsCluster()) {
            for (int first = from; first < to; first += ChunkSplits.MAX_POINTS) {
                List<Document> points = IntStream.range(first, Math.min(to, first + ChunkSplits.MAX_POINTS))
                        .mapToObj(bound)
                        .toList();
                var _ = cluster.run(
                        configPrimary,
                        new Document("_configsvrCommitSplit", namespace)
                                .append("version", version)
                                .append("points", points));
            }
        }
    }
}
