package io.ostraka.query.plan;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One walk of an index for each combination of the values its first fields may have, merged. Each walk is in order where
 * all of them together are not: {@code {a: {$in: [1, 2]}}} sorted by {@code b}, on {@code {a: 1, b: 1}}.
 */
final class MergedScans {
    /** Walks that are merged; each reads an entry before the first is given out. */
    static final int SCANS_MAX = 200;

    private MergedScans() {}

    /** Merges the {@link #sortedParts} of a scan. With {@code onKeys}, it fetches a document only after the merge. */
    static Optional<PlanNode> of(List<Candidate> parts, ResidualFilter rest, SortPattern sort, boolean onKeys) {
        if (parts.size() < 2
                || !PlanMemory.tryMerge(parts.size(), new Filter.And(List.of(rest.onKeys(), rest.onDocuments())))) {
            return Optional.empty();
        }
        PlanNode merge = new PlanNode.SortMerge(
                parts.stream()
                        .map(part -> onKeys ? part.scan(true, rest.onKeys()) : rest.fetch(part))
                        .toList(),
                sort);
        return Optional.of(onKeys ? new PlanNode.Fetch(merge, rest.onDocuments()) : merge);
    }

    /** Divides a scan into scans that each give the query's order. Returns none if that is impossible. */
    static List<Candidate> sortedParts(
            Candidate candidate, IndexCandidates candidates, QueryLimits limits, Set<PlanningLimit> reached) {
        if (candidate.isSorted() || !candidates.hasOrderOf(candidate.index())) {
            return candidate.isSorted() ? List.of(candidate) : List.of();
        }
        List<IndexBounds> each = List.of(candidate.bounds());
        for (int i = 0; i < candidate.bounds().bounded(); i++) {
            Intervals values = candidate.bounds().fields().get(i);
            if (candidates.direction(each.getFirst(), candidate.multikey()) != Candidate.Direction.UNSORTED
                    || !values.isPoints()) {
                break;
            }
            if ((long) each.size() * values.list().size() > SCANS_MAX) {
                reached.add(PlanningLimit.MERGED_SCANS);
                break;
            }
            each = split(each, i, values, limits);
        }
        List<Candidate> parts = new ArrayList<>();
        for (IndexBounds bounds : each) {
            Candidate part = new Candidate(
                    candidate.index(),
                    bounds,
                    candidate.multikey(),
                    candidates.direction(bounds, candidate.multikey()));
            if (!part.isSorted()) {
                return List.of();
            }
            parts.add(part);
        }
        return List.copyOf(parts);
    }

    private static List<IndexBounds> split(List<IndexBounds> each, int field, Intervals values, QueryLimits limits) {
        List<IndexBounds> parts = new ArrayList<>();
        PlanMemory memory = new PlanMemory();
        for (IndexBounds bounds : each) {
            for (Interval value : values.list()) {
                parts.add(bounds.with(field, Intervals.of(value), limits.scanRangesMax()));
                memory.add(parts.getLast());
            }
        }
        return parts;
    }
}
