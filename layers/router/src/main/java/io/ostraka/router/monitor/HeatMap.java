package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.range;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code keyHeatMap}: documents per second by key range and time. Single use. */
@NullMarked
final class HeatMap {
    private static final int MAX_ROWS = 30;
    private static final int MAX_COLUMNS = 60;
    private static final int KEY_BUDGET = 40_000;
    private static final int HOTTEST = 5;
    private static final JsonWriterSettings EXACT =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

    /** A period, and optionally its end and a range of keys. */
    record Request(
            Namespace namespace, long seconds, long endMillis, Optional<RawDocument> min, Optional<RawDocument> max) {
        static Request parse(Fields fields) {
            return new Request(
                    Namespace.parse(fields.ownString()),
                    MonitorCommands.seconds("keyHeatMap", fields),
                    fields.value("end").map(end -> end.asDateTime().getValue()).orElse(Long.MAX_VALUE),
                    fields.document("min"),
                    fields.document("max"));
        }
    }

    private final ClusterProbe probe;
    private final BsonDocument lowest;
    private final BsonDocument highest;
    private final KeyRange selected;
    private final ChunkIndex index;
    private final List<ShardId> shards;
    private final KeySamples samples;
    private final List<KeySamples.Access> accesses;
    private final int columns;
    private final List<Document> rows = new ArrayList<>();
    private final List<byte[]> rowBounds = new ArrayList<>();

    HeatMap(ClusterProbe probe, RoutingTable table, Request request) {
        long seconds = request.seconds;
        ShardKey key = table.key();
        lowest = request.min.map(RawDocument::toBson).orElse(key.bounds().min());
        highest = request.max.map(RawDocument::toBson).orElse(key.bounds().max());
        if (!Stream.of(lowest, highest)
                        .allMatch(bound -> List.copyOf(bound.keySet()).equals(key.fields()))
                || Arrays.compareUnsigned(
                                key.bounds().encode(lowest), key.bounds().encode(highest))
                        >= 0) {
            throw ErrorCode.BAD_VALUE.because(
                    "keyHeatMap: min and max must have the fields of the shard key %s, and min must be less than max",
                    key);
        }
        selected = new KeyRange(key.bounds().encode(lowest), key.bounds().encode(highest));
        this.probe = probe;
        index = new ChunkIndex(table);
        shards = probe.shards();
        KeySamples all = KeySamples.collect(
                probe, shards, Optional.of(table.head().uuid()), seconds * 1_000, KEY_BUDGET, request.endMillis);
        samples = request.min.isEmpty() && request.max.isEmpty() ? all : all.within(key, selected);
        accesses = samples.accesses(table.key());
        columns = (int) Math.min(MAX_COLUMNS, seconds * 1_000 / KeySamples.WINDOW_MILLIS);
    }

    Document build() {
        int first = index.positionOf(selected.min());
        int last = index.positionOf(selected.max());
        int end = Arrays.equals(index.chunk(last).range().min(), selected.max()) ? last : last + 1;
        List<Integer> starts = ChunkIndex.groups(first, end, MAX_ROWS);
        Set<Integer> shown = new HashSet<>(starts);
        var hottestReads = hottestChunks(false);
        var hottestWrites = hottestChunks(true);
        Stream.concat(hottestReads.stream(), hottestWrites.stream())
                .forEach(chunk -> shown.addAll(List.of(chunk.getKey(), chunk.getKey() + 1)));
        IntFunction<BsonDocument> bound = index.fetchBounds(shown, probe);
        NavigableMap<byte[], BsonDocument> distinct = new TreeMap<>(Arrays::compareUnsigned);
        int parts = MAX_ROWS / (end - first);
        if (parts > 1) {
            accesses.forEach(access -> distinct.put(access.key().bytes(), access.value()));
            distinct.remove(selected.min());
        }
        for (int i = 0; i + 1 < starts.size(); i++) {
            KeyRange keys = index.chunk(starts.get(i)).range();
            addRows(
                    starts.get(i),
                    starts.get(i + 1),
                    position -> position == first ? lowest : position == end ? highest : bound.apply(position),
                    List.copyOf(distinct.subMap(keys.min(), false, keys.max(), false)
                            .values()),
                    parts);
        }
        return new Document("ns", index.table.namespace().toString())
                .append("key", index.table.key().pattern())
                .append("start", new BsonDateTime(samples.start()))
                .append("end", new BsonDateTime(samples.end()))
                .append("ranges", rows)
                .append("reads", describe(false, hottestReads, bound))
                .append("writes", describe(true, hottestWrites, bound))
                .append("unsampledMembers", samples.unsampled());
    }

    /** Adds a group of chunks as one row, or a single chunk as several rows that are split at sampled keys. */
    private void addRows(int from, int to, IntFunction<BsonDocument> bound, List<BsonDocument> sampled, int maxParts) {
        int parts = Math.max(1, Math.min(maxParts, sampled.size()));
        BsonDocument min = bound.apply(from);
        for (int part = 1; part <= parts; part++) {
            BsonDocument max = part == parts ? bound.apply(to) : sampled.get(part * sampled.size() / parts);
            rowBounds.add(index.table.key().bounds().encode(min));
            rows.add(range(min, max)
                    .append("minJson", min.toJson(EXACT))
                    .append("maxJson", max.toJson(EXACT))
                    .append("chunks", (double) (to - from) / parts)
                    .append("shards", List.copyOf(index.owners(from, to).keySet())));
            min = max;
        }
    }

    private List<KeySamples.Access> accesses(boolean write) {
        return accesses.stream()
                .filter(access -> access.window().write() == write)
                .toList();
    }

    private List<Map.Entry<Integer, Double>> hottestChunks(boolean write) {
        return KeySamples.heaviest(
                accesses(write), access -> index.positionOf(access.key().bytes()), HOTTEST);
    }

    private Document describe(
            boolean write, List<Map.Entry<Integer, Double>> hottest, IntFunction<BsonDocument> bound) {
        double[][] cells = new double[rows.size()][columns];
        for (KeySamples.Access access : accesses(write)) {
            spread(
                    access.window(),
                    1.0 / access.window().keys().size(),
                    cells[ChunkIndex.floor(rowBounds, access.key().bytes())]);
        }
        KeySamples ofKind = samples.ofKind(write);
        List<Document> byShard = shards.stream()
                .map(shard -> {
                    double[] rates = new double[columns];
                    ofKind.ofShard(shard).windows().forEach(window -> spread(window, 1, rates));
                    return new Document("shard", shard.name()).append("perSecond", round(rates));
                })
                .toList();
        List<Document> chunks = hottest.stream()
                .map(chunk -> range(bound.apply(chunk.getKey()), bound.apply(chunk.getKey() + 1))
                        .append("shard", index.chunk(chunk.getKey()).owner().name())
                        .append("share", chunk.getValue()))
                .toList();
        return new Document("documents", Math.round(ofKind.count()))
                .append("hottest", chunks)
                .append("byShard", byShard)
                .append("perSecond", Arrays.stream(cells).map(HeatMap::round).toList());
    }

    /** Adds a share of a window to the columns that it overlaps. */
    private void spread(KeySamples.Window window, double share, double[] rates) {
        long step = (samples.end() - samples.start()) / columns;
        for (int column = (int) Math.max(0, (window.start() - samples.start()) / step); column < columns; column++) {
            long from = samples.start() + column * step;
            if (from >= window.end()) {
                break;
            }
            rates[column] += share * window.countIn(from, from + step) * 1_000 / (double) step;
        }
    }

    /** Shortens the reply, but keeps a single document visible in a period of 24 hours. */
    private static List<Double> round(double[] rates) {
        return Arrays.stream(rates)
                .mapToObj(rate -> rate < 1 ? Math.rint(rate * 1e6) / 1e6 : Math.rint(rate * 100) / 100)
                .toList();
    }
}
