package io.ostraka.lab.simulation;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.lab.model.Scenario;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The result of distributing the older half of the sample evenly and then inserting the newer half. Chunks
 * split as they fill, and the balancer runs after each period.
 *
 * @param initialSplits the bounds between the shards' first ranges
 * @param chunkBytes the chunk size, scaled to the sample
 * @param insertShares for each period, each shard's share of the inserts
 * @param hottestInsertShare the share of inserts that went to whichever shard was busiest at the time
 * @param latestInsertShare the busiest shard's share in the last period, or of the inserts observed on a server
 * @param periodInserts the number of independent inserts in a period, which determines the sampling noise
 * @param latestInserts the number of independent inserts behind {@code latestInsertShare}
 * @param migratedShare the bytes migrated, relative to the final size
 * @param dominantValues the dominant values of the first field
 * @param pinnedRanges the zones that spread those of them that are surging
 */
@NullMarked
public record Growth(
        List<BsonDocument> initialSplits,
        long chunkBytes,
        RoutingTable table,
        List<Double> dataShares,
        List<List<Double>> insertShares,
        double hottestInsertShare,
        double latestInsertShare,
        int periodInserts,
        int latestInserts,
        double migratedShare,
        List<DominantValue> dominantValues,
        List<PinnedRange> pinnedRanges) {
    private static final String SHARD_PREFIX = "shard";
    private static final int MAX_PERIODS = 32;
    private static final int MIN_INSERTS_PER_SHARD_AND_PERIOD = 25;
    private static final int MAX_CHUNKS_PER_SHARD = 16;
    private static final int MAX_CHUNKS = 1024;
    private static final int MIN_DOCUMENTS_PER_CHUNK = 8;
    private static final int MIN_BURST = 20;
    private static final long MINUTE_MILLIS = 60_000;
    private static final Pattern PERIOD = Pattern.compile("\\d{1,4}[-/.]\\d\\d?[-/.]\\d{1,4}([T -]\\d\\d(:\\d\\d)?)?");

    public static ShardId shardId(int number) {
        return new ShardId(SHARD_PREFIX + number);
    }

    public static int shardNumber(ShardId shard) {
        return Integer.parseInt(
                shard.name(), SHARD_PREFIX.length(), shard.name().length(), 10);
    }

    /** Returns the number of documents that exist when a period starts. */
    public static int periodStart(int period, int periods, int documents) {
        return documents / 2 + (int) ((long) (documents - documents / 2) * period / periods);
    }

    public static Growth simulate(ShardKey key, Sample sample, SortedKeys keys, Scenario scenario) {
        int count = keys.size();
        double projectedChunks = (double) scenario.bytes() / scenario.chunkBytes();
        int maxChunks = Math.clamp(
                count / MIN_DOCUMENTS_PER_CHUNK, 1, Math.min(MAX_CHUNKS, MAX_CHUNKS_PER_SHARD * scenario.shards()));
        long chunkBytes = (long) (sample.bytes() / Math.clamp(projectedChunks, 1, maxChunks));
        SimulatedCollection collection =
                new SimulatedCollection(key, sample.documents(), keys, scenario.shards(), chunkBytes);
        List<BsonDocument> splits = collection.distribute(count / 2);
        List<DominantValue> dominant = DominantValue.of(key.fields().getFirst(), sample, scenario.shards());
        List<PinnedRange> pinned = key.size() == 2 && key.isHashed(1) && keepsOldValues(key, sample.documents())
                ? dominant.stream()
                        .filter(DominantValue::isSurging)
                        .flatMap(value -> value.spread(key, scenario.shards()).stream())
                        .toList()
                : List.of();
        pinned.forEach(collection::pin);
        collection.balance();

        int periods = Math.clamp(count / 2 / (MIN_INSERTS_PER_SHARD_AND_PERIOD * scenario.shards()), 1, MAX_PERIODS);
        BitSet burstEdges = burstEdges(key, sample.documents(), Math.max(MIN_BURST, count / projectedChunks));
        List<List<Double>> insertShares = new ArrayList<>();
        double hottest = 0;
        double latest = 0;
        for (int period = 0; period < periods; period++) {
            int from = periodStart(period, periods, count);
            int to = periodStart(period + 1, periods, count);
            RoutingTable table = collection.table();
            double before = hottest;
            int[] inPeriod = new int[scenario.shards()];
            int[] inBurst = new int[scenario.shards()];
            for (int document = from; document < to; document++) {
                int shard = shardNumber(table.ownerOf(keys.keyOf(document)));
                inPeriod[shard]++;
                inBurst[shard]++;
                collection.insertNext();
                if (document + 1 == to || burstEdges.get(document + 1)) {
                    hottest += Arrays.stream(inBurst).max().orElseThrow();
                    Arrays.fill(inBurst, 0);
                }
            }
            latest = (hottest - before) / (to - from);
            insertShares.add(Arrays.stream(inPeriod)
                    .mapToObj(inserts -> (double) inserts / (to - from))
                    .toList());
            collection.balance();
        }
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        int periodInserts = InsertGroups.independentInserts(
                leading, sample.documents(), (double) count / sample.total(), count / 2 / periods, scenario.shards());
        List<SampledDocument> recent = sample.recentInserts();
        int window = Math.min(recent.size(), MIN_INSERTS_PER_SHARD_AND_PERIOD * scenario.shards());
        if (!recent.isEmpty()) {
            double observed = observedShare(collection.table(), recent, scenario.shards());
            // The balancer has already spread inserts from before the last period, which hides a rising key.
            latest = recent.size() > sample.total() / 2 / periods ? Math.max(latest, observed) : observed;
        }
        return new Growth(
                splits,
                chunkBytes,
                collection.table(),
                collection.dataShares(),
                insertShares,
                hottest / (count - count / 2),
                latest,
                periodInserts,
                recent.isEmpty()
                        ? periodInserts
                        : InsertGroups.independentInserts(leading, recent, 1, window, scenario.shards()),
                collection.migratedShare(),
                dominant,
                pinned);
    }

    /** Returns the busiest shard's share of the inserts in the worst period. */
    public double worstInsertShare() {
        return insertShares.stream()
                .mapToDouble(Collections::max)
                .reduce(Math.max(hottestInsertShare, latestInsertShare), Math::max);
    }

    private static double observedShare(RoutingTable table, List<SampledDocument> inserts, int shards) {
        double hottest = 0;
        for (List<SampledDocument> window : inserts.stream()
                .gather(Gatherers.windowFixed(MIN_INSERTS_PER_SHARD_AND_PERIOD * shards))
                .toList()) {
            int[] counts = new int[shards];
            window.forEach(
                    document -> counts[shardNumber(table.ownerOf(table.key().keyOf(document.fields())))]++);
            hottest += Arrays.stream(counts).max().orElseThrow();
        }
        return hottest / inserts.size();
    }

    /** Distinguishes tenants, which keep writing, from days, where spreading the current value would not last. */
    private static boolean keepsOldValues(ShardKey key, List<SampledDocument> documents) {
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        Set<BsonValue> old = documents.stream()
                .limit(documents.size() / 2)
                .map(document -> document.get(leading))
                .collect(Collectors.toSet());
        return documents.stream()
                        .skip(documents.size() * 3L / 4)
                        .filter(document -> old.contains(document.get(leading)))
                        .count()
                > documents.size() / 100;
    }

    /** Marks long runs of one leading value. A hashed day is even over a month, but uses one shard each day. */
    private static BitSet burstEdges(ShardKey key, List<SampledDocument> documents, double minLength) {
        FieldPath leading = FieldPath.of(key.fields().getFirst());
        BitSet edges = new BitSet();
        int start = documents.size() / 2;
        for (int end = start + 1; end <= documents.size(); end++) {
            if (end == documents.size()
                    || !documents
                            .get(end)
                            .get(leading)
                            .equals(documents.get(start).get(leading))) {
                if (end - start >= minLength
                        || (end - start > 1 && isPeriod(documents.get(start).get(leading)))) {
                    edges.set(start);
                    edges.set(end);
                }
                start = end;
            }
        }
        return edges;
    }

    /** Recognizes a day, an hour or a minute. It lasts that long however few of its documents were sampled. */
    static boolean isPeriod(BsonValue value) {
        return value.isDateTime()
                ? value.asDateTime().getValue() % MINUTE_MILLIS == 0
                : value.isString()
                        && PERIOD.matcher(value.asString().getValue()).matches();
    }
}
