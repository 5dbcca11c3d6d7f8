package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.sharding.balancer.ClusterLoad.Sample;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Divides a chunk where its samples divide its load. */
@NullMarked
final class LoadSplits {
    record LoadedPart(ChunkPart part, Rates rates) {}

    private LoadSplits() {}

    /** Groups samples by key, in key order. */
    static List<List<Sample>> byKey(List<Sample> samples) {
        Map<byte[], List<Sample>> groups = new TreeMap<>(Arrays::compareUnsigned);
        samples.forEach(sample ->
                groups.computeIfAbsent(sample.key(), _ -> new ArrayList<>()).add(sample));
        return List.copyOf(groups.values());
    }

    /**
     * Returns parts with at most {@code maxRate} or a single sampled key. The first and last part also come without the
     * unsampled end of the chunk, which may hold much cold data.
     */
    static List<LoadedPart> parts(Chunk chunk, List<Sample> samples, double maxRate) {
        List<List<Sample>> keys = byKey(samples);
        List<LoadedPart> parts = new ArrayList<>();
        int first = 0;
        double rate = 0;
        for (int i = 0; i < keys.size(); i++) {
            double next = Rates.of(keys.get(i)).mean();
            if (i > first && rate + next > maxRate) {
                parts.addAll(between(chunk, keys, first, i));
                first = i;
                rate = 0;
            }
            rate += next;
        }
        parts.addAll(between(chunk, keys, first, keys.size()));
        if (first < keys.size() - 1) {
            parts.addAll(between(chunk, keys, first, keys.size() - 1));
        }
        return parts;
    }

    private static List<LoadedPart> between(Chunk chunk, List<List<Sample>> keys, int first, int end) {
        Rates rates =
                Rates.of(keys.subList(first, end).stream().flatMap(List::stream).toList());
        ChunkPart whole = ChunkPart.whole(chunk);
        ChunkPart head = end < keys.size() ? whole.endingBefore(keys.get(end).getFirst()) : whole;
        LoadedPart trimmed = new LoadedPart(head.startingAt(keys.get(first).getFirst()), rates);
        return first == 0 && trimmed.part().min().isPresent()
                ? List.of(new LoadedPart(head, rates), trimmed)
                : List.of(trimmed);
    }
}
