package io.ostraka.lab.simulation;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.SampledDocument;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The sample's shard key values in index order. Documents are identified by their position in insertion order. */
@NullMarked
public final class SortedKeys {
    private final byte[][] keys;
    private final int[] documents;
    private final int[] groupStarts;
    private final int[] groups;

    public SortedKeys(ShardKey key, List<SampledDocument> sample) {
        keys = sample.stream().map(document -> key.keyOf(document.fields())).toArray(byte[][]::new);
        documents = IntStream.range(0, keys.length)
                .boxed()
                .sorted((a, b) -> Arrays.compareUnsigned(keys[a], keys[b]))
                .mapToInt(Integer::intValue)
                .toArray();
        groupStarts = IntStream.rangeClosed(0, keys.length)
                .filter(rank -> rank == 0
                        || rank == keys.length
                        || !Arrays.equals(keys[documents[rank - 1]], keys[documents[rank]]))
                .toArray();
        groups = new int[keys.length];
        for (int group = 0; group < distinct(); group++) {
            for (int rank = groupStarts[group]; rank < groupStarts[group + 1]; rank++) {
                groups[documents[rank]] = group;
            }
        }
    }

    public int size() {
        return keys.length;
    }

    public byte[] keyOf(int document) {
        return keys[document];
    }

    public int documentAt(int rank) {
        return documents[rank];
    }

    /** Returns the number of groups of equal keys. */
    public int distinct() {
        return groupStarts.length - 1;
    }

    public int groupOf(int document) {
        return groups[document];
    }

    public int firstRank(int group) {
        return groupStarts[group];
    }

    public int frequency(int group) {
        return groupStarts[group + 1] - groupStarts[group];
    }

    /** Returns Spearman's correlation between key order and insertion order, or zero for a constant key. */
    public double correlation() {
        double mean = (size() - 1) / 2.0;
        double covariance = 0;
        double rankVariance = 0;
        double positionVariance = 0;
        for (int document = 0; document < size(); document++) {
            double rank = firstRank(groups[document]) + (frequency(groups[document]) - 1) / 2.0 - mean;
            covariance += rank * (document - mean);
            rankVariance += rank * rank;
            positionVariance += (document - mean) * (document - mean);
        }
        return rankVariance == 0 ? 0 : covariance / Math.sqrt(rankVariance * positionVariance);
    }
}
