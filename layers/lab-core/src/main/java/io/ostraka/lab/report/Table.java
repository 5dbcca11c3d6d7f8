package io.ostraka.lab.report;

import static io.ostraka.lab.model.Formats.decimal;
import static io.ostraka.lab.model.Formats.percent;

import io.ostraka.lab.analysis.Analysis;
import io.ostraka.lab.analysis.Candidate;
import io.ostraka.lab.analysis.Measures;
import io.ostraka.lab.analysis.ValueStatistics;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Verification;
import io.ostraka.lab.simulation.QueryRouting;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A table of the text and HTML reports.
 *
 * @param rows the header, then the data
 * @param textColumns the columns that are aligned left
 */
@NullMarked
record Table(String title, List<List<String>> rows, Set<Integer> textColumns) {
    private static final int TOP_KEYS = 8;
    private static final int CONTRASTED_KEYS = 5;
    private static final int TOP_SHAPES = 10;

    /** Selects the best keys, the explained and requested ones, and those of a single field. */
    static List<Candidate> shown(Analysis analysis) {
        List<Candidate> all = analysis.candidates();
        List<Candidate> explained = Advice.alternatives(analysis);
        return IntStream.range(0, all.size())
                .filter(i -> i < TOP_KEYS
                        || explained.contains(all.get(i))
                        || all.get(i).key().size() == 1
                        || analysis.requested().contains(all.get(i).key()))
                .mapToObj(all::get)
                .toList();
    }

    /** Selects the chosen key, the current one, and the best keys that differ in their problems. */
    static List<Candidate> contrasting(Analysis analysis, Candidate chosen) {
        Set<List<Object>> seen = new HashSet<>();
        List<Candidate> all = analysis.candidates().isEmpty() ? analysis.blocked() : analysis.candidates();
        return Stream.of(
                        Stream.of(chosen),
                        all.stream().filter(each -> analysis.data().collection().isShardedBy(each.key())),
                        all.stream())
                .flatMap(Function.identity())
                .filter(each -> seen.add(List.of(
                        analysis.data().collection().isShardedBy(each.key()),
                        each.problems().stream().map(Candidate.Cost::name).collect(Collectors.toSet()))))
                .limit(CONTRASTED_KEYS)
                .toList();
    }

    static Table ranking(Analysis analysis) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("#", "Key", "Score", "Targeted", "Hot shard", "Worst", "Latest", "Jumbo", "Problems"));
        for (Candidate candidate : shown(analysis)) {
            Measures measures = candidate.measures();
            rows.add(List.of(
                    String.valueOf(analysis.candidates().indexOf(candidate) + 1),
                    candidate.name() + (analysis.data().collection().isShardedBy(candidate.key()) ? " (current)" : ""),
                    String.valueOf(Math.round(candidate.score())),
                    analysis.data().queries().isEmpty()
                            ? "?"
                            : percent(measures.routing().all().singleShardShare()),
                    percent(measures.growth().hottestInsertShare()),
                    percent(measures.growth().worstInsertShare()),
                    percent(measures.growth().latestInsertShare()),
                    percent(measures.values().jumboShare()),
                    candidate.problems().stream().map(Candidate.Cost::name).collect(Collectors.joining(", "))));
        }
        int total = analysis.candidates().size();
        return new Table(
                rows.size() > total
                        ? "Ranking"
                        : "Ranking (" + (rows.size() - 1) + " of " + total + " keys; --json lists all)",
                rows,
                Set.of(1, 8));
    }

    static Table measures(Analysis analysis, Candidate candidate) {
        Measures measures = candidate.measures();
        ValueStatistics values = measures.values();
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("Measure", "Value"));
        rows.add(List.of(
                "Distinct values",
                Formats.count(values.distinct()) + " sampled, " + Formats.count(values.projectedDistinct())
                        + " projected"));
        values.mostCommon().stream()
                .limit(1)
                .forEach(common -> rows.add(List.of(
                        "Most common value",
                        Formats.excerpt(Formats.shell(common.value())) + ", " + percent(common.share()))));
        rows.add(List.of("Busiest shard", "receives " + percent(measures.load().total()) + " of all operations"));
        rows.add(List.of("Monotonicity", values.monotonicity()));
        rows.add(List.of("Largest shard", percent(measures.largestDataShare()) + " of the data"));
        if (measures.routing().writes().count() > 0) {
            rows.add(List.of(
                    "Updates and deletes",
                    percent(measures.routing().writes().hottestShare()) + " on the busiest shard"));
        }
        rows.add(List.of(
                "Migrated while doubling",
                Formats.bytes(
                        measures.growth().migratedShare() * analysis.scenario().bytes())));
        rows.add(List.of(
                "Index working set",
                Formats.bytes(values.workingSetShare() * values.indexBytes()) + " of "
                        + Formats.bytes((double) values.indexBytes())));
        measures.tenantsAffected()
                .ifPresent(share -> rows.add(List.of("Losing a shard affects", percent(share) + " of the tenants")));
        return new Table("Measures of " + candidate.name(), rows, Set.of(0, 1));
    }

    static Table shapes(Candidate candidate) {
        QueryRouting routing = candidate.measures().routing();
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("Share", "Shards", "Merge sort", "Query shape"));
        routing.shapes().entrySet().stream()
                .limit(TOP_SHAPES)
                .forEach(shape -> rows.add(List.of(
                        percent((double) shape.getValue().count()
                                        / routing.all().count()),
                                decimal(shape.getValue().meanShards()),
                        percent(shape.getValue().mergeSortShare()), Formats.excerpt(shape.getKey()))));
        return new Table("Most frequent queries", rows, Set.of(3));
    }

    static Table rejected(Analysis analysis) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("Key", "Reason"));
        analysis.rejected().forEach((key, reason) -> {
            if (key.size() == 1 || analysis.requested().contains(key)) {
                rows.add(List.of(Formats.shell(key.pattern()), reason));
            }
        });
        return new Table("Impossible keys", rows, Set.of(0, 1));
    }

    static Table verification(Verification verification) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("Measure", "Predicted", "Measured", "Difference"));
        verification
                .comparisons()
                .forEach(row -> rows.add(List.of(
                        row.measure(),
                        decimal(row.predicted() * 100) + "%",
                        decimal(row.measured() * 100) + "%",
                        decimal(row.points()))));
        return new Table(
                "Verification of " + Formats.shell(verification.key().pattern()) + " with "
                        + Formats.count(verification.replayedQueries()) + " queries",
                rows,
                Set.of(0));
    }

    boolean isEmpty() {
        return rows.size() == 1;
    }
}
