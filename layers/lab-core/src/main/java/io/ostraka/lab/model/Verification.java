package io.ostraka.lab.model;

import io.ostraka.core.placement.ShardKey;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Predictions for one key beside the values from a real cluster.
 *
 * @param notes anything that limits the comparison
 */
@NullMarked
public record Verification(ShardKey key, int replayedQueries, List<Comparison> comparisons, List<String> notes) {
    /** One measure, as shares from 0 to 1. */
    public record Comparison(String measure, double predicted, double measured) {
        public double points() {
            return Math.abs(predicted - measured) * 100;
        }
    }
}
