package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Corrects the inserts observed on a sharded collection. Shards write their parts of a batch in parallel, but a change
 * stream can return one part after another, as if the current key kept one shard busy at a time.
 */
@NullMarked
final class ObservedInserts {
    private ObservedInserts() {}

    /** Returns the sample with which to simulate a key. */
    static Sample sampleFor(ShardKey key, Dataset data, int shards) {
        Sample sample = data.sample();
        String leading = key.fields().getFirst();
        if (data.collection()
                .currentKey()
                .filter(current -> current.fields().contains(leading))
                .isEmpty()) {
            return sample;
        }
        List<SampledDocument> inserts = new ArrayList<>(sample.recentInserts());
        FieldPath path = FieldPath.of(leading);
        if ((key.isHashed(0) || holdsRandomIds(sample, path)) && !hasFrequentValue(inserts, path, shards)) {
            // The end of a large batch can come from a single shard, so the newest sampled documents replace it.
            int count = sample.documents().size();
            return sample.withRecentInserts(
                    sample.documents().subList(count - Math.min(inserts.size(), count / 2), count));
        }
        Collections.shuffle(inserts, new SplittableRandom(1));
        return sample.withRecentInserts(inserts);
    }

    private static boolean holdsRandomIds(Sample sample, FieldPath path) {
        FieldProfile field =
                FieldProfile.of(sample.withDocuments(sample.recentInserts())).get(path.text());
        return field != null && field.isRandom();
    }

    private static boolean hasFrequentValue(List<SampledDocument> inserts, FieldPath field, int shards) {
        return inserts.stream()
                .collect(Collectors.groupingBy(document -> document.get(field), Collectors.counting()))
                .values()
                .stream()
                .anyMatch(count -> count > inserts.size() / (2.0 * shards));
    }
}
