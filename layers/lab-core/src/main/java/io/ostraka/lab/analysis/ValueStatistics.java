package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.simulation.SortedKeys;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The measures that depend only on a key's values.
 *
 * @param distinct the number of values in the sample
 * @param jumboShare the share of the projected data in values that outgrow a chunk
 * @param largestValueBytes the projected size of the largest value that the sample can measure, or zero
 * @param missingShare the share of documents in which some key field is null or missing
 * @param correlation the rank correlation of key order and insertion order
 * @param workingSetShare the share of the shard key index that the newest tenth of the inserts touches
 */
@NullMarked
public record ValueStatistics(
        int distinct,
        long projectedDistinct,
        List<CommonValue> mostCommon,
        int jumboValues,
        double jumboShare,
        long largestValueBytes,
        double missingShare,
        double correlation,
        long indexBytes,
        double workingSetShare) {
    /** A key value, before hashing, and its share of the documents. */
    public record CommonValue(BsonDocument value, double share) {}

    static final double MONOTONIC_CORRELATION = 0.7;
    /** A value seen fewer times than this cannot be told from chance. */
    static final int MIN_REPEATS = 10;

    private static final int COMMON_VALUES = 5;
    private static final int INDEX_ENTRY_OVERHEAD = 16;
    private static final double RECENT_SHARE = 0.1;

    public String monotonicity() {
        if (Math.abs(correlation) < MONOTONIC_CORRELATION) {
            return "none";
        }
        return correlation > 0 ? "rising" : "falling";
    }

    static ValueStatistics of(ShardKey key, Sample sample, SortedKeys keys, Scenario scenario) {
        List<FieldPath> paths = key.fields().stream().map(FieldPath::of).toList();
        double scale = (double) scenario.bytes() / sample.bytes();
        long[] groupBytes = new long[keys.distinct()];
        double indexBytes = 0;
        double missing = 0;
        for (int i = 0; i < keys.size(); i++) {
            SampledDocument document = sample.documents().get(i);
            groupBytes[keys.groupOf(i)] += document.bytes();
            indexBytes += keys.keyOf(i).length + INDEX_ENTRY_OVERHEAD;
            missing += paths.stream().anyMatch(path -> document.get(path).isNull()) ? 1 : 0;
        }
        boolean growing = keepsAddingValues(keys) && !repeatsEvenly(keys);
        long projected = Math.max(
                1, (long) Math.min(keys.distinct() * scale, growing ? Double.MAX_VALUE : estimateDistinct(keys)));
        boolean crowded = !growing && scenario.bytes() / projected > scenario.chunkBytes();
        // A few repeats can be chance. Unless even the average value is too large, discount three standard errors.
        var jumbo = IntStream.range(0, keys.distinct())
                .filter(group -> groupBytes[group] * scale * (crowded ? 1 : 1 - 3 / Math.sqrt(keys.frequency(group)))
                        > scenario.chunkBytes())
                .mapToLong(group -> groupBytes[group])
                .summaryStatistics();
        long largest = IntStream.range(0, keys.distinct())
                .filter(group -> keys.frequency(group) >= MIN_REPEATS)
                .mapToLong(group -> groupBytes[group])
                .max()
                .orElse(0);
        return new ValueStatistics(
                keys.distinct(),
                projected,
                mostCommon(paths, sample, keys),
                (int) jumbo.getCount(),
                (double) jumbo.getSum() / sample.bytes(),
                (long) (Math.max(largest, jumbo.getMax()) * scale),
                missing / keys.size(),
                keys.correlation(),
                (long) (indexBytes * scale),
                workingSet(keys));
    }

    /** Returns whether most values in the newest quarter of the sample occur nowhere before it. */
    private static boolean keepsAddingValues(SortedKeys keys) {
        int start = keys.size() * 3 / 4;
        int[] recent = IntStream.range(start, keys.size())
                .map(keys::groupOf)
                .distinct()
                .toArray();
        return Arrays.stream(recent)
                                .filter(group -> keys.documentAt(keys.firstRank(group)) >= start)
                                .count()
                        * 2
                > recent.length;
    }

    /**
     * Recognizes a fixed set of values that is larger than the sample. The two occurrences of a repeated value are then
     * independent: half of the pairs span both halves of the sample, and a quarter lie in the newer half.
     */
    private static boolean repeatsEvenly(SortedKeys keys) {
        int[] byNewerOccurrences = new int[3];
        for (int group = 0; group < keys.distinct(); group++) {
            if (keys.frequency(group) == 2) {
                int rank = keys.firstRank(group);
                byNewerOccurrences[
                        2 * keys.documentAt(rank) / keys.size() + 2 * keys.documentAt(rank + 1) / keys.size()]++;
            }
        }
        int pairs = Arrays.stream(byNewerOccurrences).sum();
        return pairs >= 3 * MIN_REPEATS && byNewerOccurrences[1] > 0.44 * pairs && byNewerOccurrences[2] > 0.2 * pairs;
    }

    /** Adds the values that the sample missed, by the bias-corrected Chao1 estimator. */
    private static double estimateDistinct(SortedKeys keys) {
        long once = IntStream.range(0, keys.distinct())
                .filter(group -> keys.frequency(group) == 1)
                .count();
        long twice = IntStream.range(0, keys.distinct())
                .filter(group -> keys.frequency(group) == 2)
                .count();
        return keys.distinct() + once * (once - 1) / (2.0 * (twice + 1));
    }

    private static List<CommonValue> mostCommon(List<FieldPath> paths, Sample sample, SortedKeys keys) {
        return IntStream.range(0, keys.distinct())
                .filter(group -> keys.frequency(group) > 1)
                .boxed()
                .sorted(Comparator.comparingInt(group -> -keys.frequency(group)))
                .limit(COMMON_VALUES)
                .map(group -> {
                    SampledDocument document = sample.documents().get(keys.documentAt(keys.firstRank(group)));
                    BsonDocument value = new BsonDocument();
                    paths.forEach(path -> value.put(path.text(), document.get(path)));
                    return new CommonValue(value, (double) keys.frequency(group) / keys.size());
                })
                .toList();
    }

    /** Counts the runs of recent entries in the index: one for a rising key, nearly one per entry for a random key. */
    private static double workingSet(SortedKeys keys) {
        int firstRecent = (int) (keys.size() * (1 - RECENT_SHARE));
        long runs = IntStream.range(1, keys.size())
                .filter(rank -> keys.documentAt(rank) >= firstRecent && keys.documentAt(rank - 1) < firstRecent)
                .count();
        return Math.min(1, RECENT_SHARE + (double) runs / (keys.size() - firstRecent));
    }
}
