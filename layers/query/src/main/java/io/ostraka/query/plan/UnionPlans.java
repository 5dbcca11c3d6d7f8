package io.ostraka.query.plan;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.run.QueryLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Plans of a disjunction: each part by an index of its own. */
final class UnionPlans {
    private final FindQuery query;
    private final List<PlannedIndex> indexes;
    private final QueryLimits limits;
    private final PlanEnd end;

    UnionPlans(FindQuery query, List<PlannedIndex> indexes, QueryLimits limits, PlanEnd end) {
        this.query = query;
        this.indexes = indexes;
        this.limits = limits;
        this.end = end;
    }

    /** Those there are, the ones that sort first. */
    List<PlanNode> plans() {
        List<PlanNode> plans = new ArrayList<>();
        if (!query.sort().isEmpty()) {
            branches(true)
                    .filter(scans -> PlanMemory.tryMerge(scans.size(), query.filter()))
                    .ifPresent(scans -> plans.add(end.finish(
                            end.owned(new PlanNode.SortMerge(
                                    scans.stream()
                                            .<PlanNode>map(scan -> new PlanNode.Fetch(scan, query.filter()))
                                            .toList(),
                                    query.sort())),
                            true)));
        }
        union().ifPresent(union -> plans.add(end.finish(
                end.owned(new PlanNode.Fetch(union, query.filter())),
                query.sort().isEmpty())));
        return plans;
    }

    /** The records of all parts, each once, where all parts have an index. */
    Optional<PlanNode> union() {
        return branches(false).map(PlanNode.Or::new);
    }

    /** @param sorted whether each must give the order that is asked for */
    private Optional<List<PlanNode>> branches(boolean sorted) {
        Optional<Filter.Or> or = switch (query.filter()) {
            case Filter.Or whole -> Optional.of(whole);
            case Filter.And(var all) ->
                all.stream()
                        .filter(part -> part instanceof Filter.Or)
                        .map(part -> (Filter.Or) part)
                        .findFirst();
            case Filter.Field _, Filter.Nor _, Filter.Expr _, Filter.Schema _, Filter.Text _, Filter.Always _ ->
                Optional.empty();
        };
        if (or.isEmpty()) {
            return Optional.empty();
        }
        List<PlanNode> scans = new ArrayList<>();
        PlanMemory memory = new PlanMemory();
        for (Filter part : or.get().any()) {
            FindQuery branch = FindQuery.of(part).collated(query.collation());
            FindQuery asked = sorted ? branch.sorted(query.sort()) : branch;
            Optional<Candidate> best = Candidate.best(ofBranch(new IndexCandidates(asked, indexes, limits), sorted));
            if (best.isEmpty()) {
                return Optional.empty();
            }
            memory.add(best.get().bounds());
            scans.add(best.get().scan(false));
        }
        return Optional.of(scans);
    }

    private static List<Candidate> ofBranch(IndexCandidates of, boolean sorted) {
        List<Candidate> candidates = new ArrayList<>();
        for (PlannedIndex index : of.indexes()) {
            for (Candidate candidate : of.candidates(index)) {
                boolean none = candidate.bounds().fields().stream().anyMatch(Intervals::isNone);
                boolean bounds = candidate.bounds().bounded() > 0 && (!sorted || candidate.isSorted());
                if (of.isUsable(candidate) && (bounds || none)) {
                    candidates.add(candidate);
                }
            }
        }
        return candidates;
    }
}
