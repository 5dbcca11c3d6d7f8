package io.ostraka.lab.report;

import io.ostraka.lab.analysis.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Divides a candidate's 100 points into its score and the losses of each kind, for the charts of the page and the console. */
@NullMarked
final class ScoreParts {
    /** A part of the points. The style sheet has a color for each {@code id}. */
    record Part(String id, String label, double points) {}

    private ScoreParts() {}

    static List<Part> of(Candidate candidate) {
        List<Part> parts = new ArrayList<>(List.of(
                new Part("kept", "Score", candidate.score()),
                new Part("hot", "Hot shard", lost(candidate, Set.of("hot shard", "hot queries", "insert bursts"))),
                new Part("scatter", "Scatter-gather", lost(candidate, Set.of("scatter-gather", "merge sorts"))),
                new Part(
                        "uneven",
                        "Jumbo chunks, uneven data",
                        lost(candidate, Set.of("jumbo chunks", "large values", "uneven data"))),
                new Part("updates", "Key updates", lost(candidate, Set.of("key updates", "failing updates")))));
        parts.add(new Part(
                "other",
                "Other",
                Math.max(0, 100 - parts.stream().mapToDouble(Part::points).sum())));
        return parts;
    }

    /** Penalties multiply, so the lost points are attributed by their logarithms. */
    private static double lost(Candidate candidate, Set<String> names) {
        double logarithm = candidate.costs().stream()
                .filter(cost -> names.contains(cost.name()))
                .mapToDouble(cost -> Math.log1p(-cost.penalty()))
                .sum();
        return logarithm == 0 ? 0 : (100 - candidate.score()) * logarithm / Math.log(candidate.score() / 100);
    }
}
