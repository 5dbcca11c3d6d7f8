package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.range;

import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code chunkMap}. Adjacent chunks are grouped, so its size does not grow with their number. */
@NullMarked
final class ChunkMap {
    private static final int MAX_RANGES = 200;
    private static final int MAX_ZONE_RANGES = 1_000;
    private static final long SIZE_TIMEOUT_MILLIS = 30_000;

    /** Measuring ranges scans the shard key index, so larger collections are measured only on request. */
    private static final long MAX_MEASURED_DOCUMENTS = 100_000;

    private final ClusterProbe probe;
    private final ChunkIndex index;
    private final RoutingTable table;

    ChunkMap(ClusterProbe probe, RoutingTable table) {
        this.probe = probe;
        this.table = table;
        index = new ChunkIndex(table);
    }

    Document build(Optional<Boolean> sizes) {
        List<Integer> starts = index.groups(MAX_RANGES);
        IntFunction<BsonDocument> bound = index.fetchBounds(starts, probe);
        List<Document> ranges = new ArrayList<>();
        for (int i = 0; i + 1 < starts.size(); i++) {
            int from = starts.get(i);
            int to = starts.get(i + 1);
            ranges.add(range(bound.apply(from), bound.apply(to))
                    .append("position", from)
                    .append("chunks", to - from)
                    .append("owners", new Document(index.owners(from, to))));
        }
        List<Document> shards = probe.parallel(probe.shards(), this::shard);
        boolean reachable = shards.stream().allMatch(shard -> shard.containsKey("documents"));
        if (reachable
                && sizes.orElseGet(() -> shards.stream()
                                .mapToLong(shard -> shard.getLong("documents"))
                                .sum()
                        <= MAX_MEASURED_DOCUMENTS)) {
            measure(ranges);
        }
        return new Document("ns", table.namespace().toString())
                .append("key", table.key().pattern())
                .append("chunks", table.size())
                .append("shards", shards)
                .append("ranges", ranges)
                .append("zones", zones())
                .append("jumbo", jumbo());
    }

    private Document shard(ShardId shard) {
        Document summary = new Document("shard", shard.name()).append("chunks", table.chunksOf(shard));
        if (!table.shards().contains(shard)) {
            return summary.append("documents", 0L).append("bytes", 0L);
        }
        probe.primary(shard)
                .flatMap(host -> probe.call(
                        host,
                        table.namespace().database(),
                        new Document("collStats", table.namespace().collection())))
                .ifPresent(stats -> summary.append("documents", number(stats, "count"))
                        .append(
                                "bytes",
                                number(stats, "size") - number(stats, "numOrphanDocs") * number(stats, "avgObjSize")));
        return summary;
    }

    private void measure(List<Document> ranges) {
        List<List<Map.Entry<Document, Long>>> measured = probe.parallel(table.shards(), shard -> {
            List<Document> owned = ranges.stream()
                    .filter(range -> range.get("owners", Document.class).containsKey(shard.name()))
                    .toList();
            Document request = new Document(
                            "_shardsvrChunkSizes", table.namespace().toString())
                    .append(
                            "ranges",
                            owned.stream()
                                    .map(range -> new Document("min", range.get("min")).append("max", range.get("max")))
                                    .toList());
            Operation limited = probe.limited(SIZE_TIMEOUT_MILLIS);
            BsonArray bytes = probe.services
                    .shards()
                    .get(shard, limited)
                    .run("admin", RawDocument.of(request.toBsonDocument()), Map.of(), true, limited)
                    .toBson()
                    .getArray("bytes");
            return IntStream.range(0, owned.size())
                    .mapToObj(
                            i -> Map.entry(owned.get(i), bytes.get(i).asNumber().longValue()))
                    .toList();
        });
        measured.stream()
                .flatMap(List::stream)
                .forEach(size -> size.getKey().put("bytes", size.getKey().get("bytes", 0L) + size.getValue()));
    }

    private List<Document> zones() {
        return probe
                .read(new Document("find", "tags")
                        .append("filter", new Document("ns", table.namespace().toString()))
                        .append("limit", MAX_ZONE_RANGES))
                .stream()
                .map(zone -> locate(zone).append("zone", zone.get("tag")))
                .toList();
    }

    private List<Document> jumbo() {
        return probe.chunks(new FindChunksRequest(table.namespace(), Set.of())).stream()
                .map(chunk -> locate(chunk).append("shard", chunk.get("shard")))
                .toList();
    }

    /** Describes a range by the chunks that it overlaps. */
    private Document locate(BsonDocument stored) {
        BsonDocument min = table.key().bounds().extend(stored.getDocument("min"));
        BsonDocument max = table.key().bounds().extend(stored.getDocument("max"));
        byte[] end = table.key().bounds().encode(max);
        int first = index.positionOf(table.key().bounds().encode(min));
        int last = index.positionOf(end);
        return range(min, max)
                .append("position", first)
                .append(
                        "chunks",
                        last - first + (Arrays.equals(index.chunk(last).range().min(), end) ? 0 : 1));
    }
}
