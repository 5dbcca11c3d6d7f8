package io.ostraka.lab.analysis;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Formats;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A possible shard key and its assessment.
 *
 * @param costs the reasons for lost points, largest first
 */
@NullMarked
public record Candidate(Measures measures, List<Cost> costs) {
    /**
     * One drawback of a key.
     *
     * @param penalty the fraction of the score that it removes
     * @param explanation a clause that states the drawback with its measure
     */
    public record Cost(String name, double penalty, String explanation, boolean serious) {}

    public ShardKey key() {
        return measures.key();
    }

    public String name() {
        return Formats.shell(key().pattern());
    }

    /** Returns a score from 0 to 100. Penalties multiply, so strengths cannot make up for a severe drawback. */
    public double score() {
        return costs.stream().mapToDouble(cost -> 1 - cost.penalty).reduce(100, (a, b) -> a * b);
    }

    Candidate with(Cost added) {
        return new Candidate(
                measures,
                Stream.concat(costs.stream(), Stream.of(added))
                        .sorted(Comparator.comparingDouble(cost -> -cost.penalty()))
                        .toList());
    }

    /** Returns the serious costs. */
    public List<Cost> problems() {
        return costs.stream().filter(Cost::serious).toList();
    }
}
