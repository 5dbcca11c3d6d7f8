package io.ostraka.query.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.run.QueryLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/** Plans an {@code $or} with one index scan per branch. Each scan also uses the conditions beside the {@code $or}. */
final class UnionPlans {
    private static final int MAX_DISJUNCTIONS = 2;
    private static final int MAX_INDEXES_PER_BRANCH = 4;
    private static final int MAX_PROBED_BRANCHES = 32;

    /** Up to this many combinations of indexes are all compared. */
    private static final int MAX_COMBINATIONS = 9;

    /** Limits the size of the outer conditions times the number of branches that repeat them. */
    private static final int MAX_REPEATED_BYTES = 256 << 10;

    /** {@code sorted} divides the scan into parts that each give the query's order; it is empty if there are none. */
    private record Scan(Candidate candidate, ResidualFilter rest, List<Candidate> sorted) {}

    private final FindQuery query;
    private final List<PlannedIndex> indexes;
    private final QueryLimits limits;
    private final PlanEnd end;
    private final Set<PlanningLimit> reached;
    private final PlanMemory memory = new PlanMemory();

    UnionPlans(
            FindQuery query, List<PlannedIndex> indexes, QueryLimits limits, PlanEnd end, Set<PlanningLimit> reached) {
        this.reached = reached;
        this.query = query;
        this.indexes = indexes;
        this.limits = limits;
        this.end = end;
    }

    /** Returns the plans, those that need no sort first. */
    List<PlanNode> plans(DataProbe data) {
        List<PlanNode> plans = new ArrayList<>();
        List<Filter> conditions = Filters.conjuncts(query.filter());
        for (int at = 0, planned = 0; at < conditions.size() && planned < MAX_DISJUNCTIONS; at++) {
            if (conditions.get(at) instanceof Filter.Or or && !isOnOnePath(or)) {
                planned += new Branches(conditions, at).addPlans(plans, data) ? 1 : 0;
            }
        }
        return plans;
    }

    /** One scan answers such an {@code $or}, unless its branches need different partial indexes or several array elements. */
    private boolean isOnOnePath(Filter.Or or) {
        return or.any().getFirst() instanceof Filter.Field first
                && or.any().stream()
                        .allMatch(branch -> branch instanceof Filter.Field field
                                && field.path().equals(first.path())
                                && field.test() instanceof ValueTest.Compare)
                && indexes.stream()
                        .allMatch(index -> index.definition().partialFilter().isEmpty());
    }

    /** Returns a superset of the matching records, if every branch of an {@code $or} has an index. */
    Optional<PlanNode> union() {
        return Filters.conjuncts(query.filter()).stream()
                .filter(Filter.Or.class::isInstance)
                .flatMap(or -> combinations(new Branches(List.of(or), 0).options).stream())
                .findFirst()
                .map(scans -> records(scans, false));
    }

    private static PlanNode records(List<Scan> scans, boolean filtered) {
        return new PlanNode.Or(scans.stream()
                .map(scan -> scan.candidate.scan(false, filtered ? scan.rest.onKeys() : Filter.And.EVERYTHING))
                .toList());
    }

    /** Picks one scan for each branch: in every way if there are few, or else each branch's first, second and so on. */
    private List<List<Scan>> combinations(List<List<Scan>> options) {
        long count = options.isEmpty() ? 0 : 1;
        int most = 0;
        for (List<Scan> branch : options) {
            int size = Math.min(branch.size(), MAX_INDEXES_PER_BRANCH);
            count = Math.min(count * size, Integer.MAX_VALUE);
            most = Math.max(most, size);
        }
        boolean all = count <= MAX_COMBINATIONS;
        if (!all) {
            reached.add(PlanningLimit.OR_SOLUTIONS);
        }
        List<List<Scan>> combinations = new ArrayList<>();
        for (int number = 0; number < (all ? count : most); number++) {
            List<Scan> picked = new ArrayList<>();
            int digits = number;
            for (List<Scan> branch : options) {
                int size = Math.min(branch.size(), MAX_INDEXES_PER_BRANCH);
                picked.add(branch.get(digits % size));
                digits /= all ? size : 1;
            }
            combinations.add(picked);
        }
        return combinations;
    }

    /** The ways to scan each branch of one {@code $or}. */
    private final class Branches {
        private final List<List<Scan>> options = new ArrayList<>();

        /** Whether each branch tests all conditions, so that the union's documents need no further test. */
        private boolean complete = !Filters.hasExpression(query.filter());

        private long repeatedBytes;
        private int addedScans;

        Branches(List<Filter> conditions, int at) {
            if (!expand(conditions, at)) {
                options.clear();
            }
        }

        private boolean expand(List<Filter> conditions, int at) {
            List<Filter> branches = ((Filter.Or) conditions.get(at)).any();
            List<Filter> outer = new ArrayList<>(conditions);
            outer.remove(at);
            repeatedBytes += outer.isEmpty()
                    ? 0
                    : (long) branches.size()
                            * RawDocument.of(FilterPrinter.print(Filters.and(outer)))
                                    .size();
            boolean repeated = repeatedBytes <= MAX_REPEATED_BYTES;
            complete &= repeated;
            List<Candidate> outerScans = repeated && !outer.isEmpty() ? selective(candidates(outer)) : List.of();
            for (Filter branch : branches) {
                Cancellation.check();
                List<Filter> own = Filters.conjuncts(branch);
                List<Filter> all = new ArrayList<>(repeated ? outer : List.of());
                int start = repeated ? at : 0;
                all.addAll(start, own);
                List<Scan> scans = scans(candidates(all), outerScans);
                if (scans.isEmpty()) {
                    OptionalInt nested = IntStream.range(0, own.size())
                            .filter(i -> own.get(i) instanceof Filter.Or)
                            .findFirst();
                    if (nested.isEmpty() || !expand(all, start + nested.getAsInt())) {
                        return false;
                    }
                } else {
                    options.add(scans);
                }
            }
            return true;
        }

        private IndexCandidates candidates(List<Filter> conditions) {
            return new IndexCandidates(
                    FindQuery.of(Filters.and(conditions))
                            .collated(query.collation())
                            .sorted(query.sort()),
                    indexes,
                    limits);
        }

        private List<Candidate> selective(IndexCandidates candidates) {
            return indexes.stream()
                    .flatMap(index -> candidates.candidates(index).stream())
                    .filter(candidate -> candidate.isSelective() && candidates.isUsable(candidate))
                    .toList();
        }

        /** Omits the scans that the outer conditions allow by themselves, since one of those answers the whole query. */
        private List<Scan> scans(IndexCandidates candidates, List<Candidate> outerScans) {
            List<Candidate> usable = new ArrayList<>(selective(candidates));
            usable.removeIf(candidate -> outerScans.stream().anyMatch(candidate::readsSameKeys));
            usable.sort(Candidate.LIKELIEST_FIRST);
            List<Scan> scans = new ArrayList<>();
            for (Candidate candidate : usable) {
                if (scans.isEmpty()) {
                    memory.add(candidate.bounds());
                } else if (usable.getFirst().score() >= Candidate.ONE_DOCUMENT || !memory.tryAdd(candidate.bounds())) {
                    break;
                }
                scans.add(new Scan(candidate, candidates.residual(candidate), sortedParts(candidate, candidates)));
            }
            return scans;
        }

        private List<Candidate> sortedParts(Candidate candidate, IndexCandidates candidates) {
            if (query.sort().isEmpty() || (!candidate.isSorted() && addedScans >= MergedScans.SCANS_MAX)) {
                return List.of();
            }
            List<Candidate> parts = MergedScans.sortedParts(candidate, candidates, limits, reached);
            addedScans += Math.max(0, parts.size() - 1);
            return parts.size() < 2 || parts.stream().allMatch(part -> memory.tryAdd(part.bounds()))
                    ? parts
                    : List.of();
        }

        private void addMerge(List<PlanNode> plans, List<Scan> scans) {
            List<Scan> parts = scans.stream()
                    .flatMap(scan -> scan.sorted.stream().map(part -> new Scan(part, scan.rest, List.of())))
                    .toList();
            if ((complete && parts.size() == scans.size()) || PlanMemory.tryMerge(parts.size(), query.filter())) {
                plans.add(end.finish(end.owned(new PlanNode.SortMerge(documents(parts), query.sort())), true));
            }
        }

        /** Returns false if a branch has no index. */
        boolean addPlans(List<PlanNode> plans, DataProbe data) {
            if (!query.sort().isEmpty()) {
                combinations(options.stream()
                                .map(branch -> branch.stream()
                                        .filter(scan -> !scan.sorted.isEmpty())
                                        .toList())
                                .toList())
                        .forEach(scans -> addMerge(plans, scans));
            }
            combinations(narrowed(data))
                    .forEach(scans -> plans.add(
                            end.finish(end.owned(unordered(scans)), query.sort().isEmpty())));
            return !options.isEmpty();
        }

        /** Where the combinations are too many to compare, each branch keeps only its shortest scan. */
        private List<List<Scan>> narrowed(DataProbe data) {
            if (options.size() > MAX_PROBED_BRANCHES
                    || options.stream().mapToDouble(List::size).reduce(1, (a, b) -> a * b) <= MAX_COMBINATIONS) {
                return Collections.unmodifiableList(options);
            }
            return options.stream()
                    .map(branch -> branch.size() == 1
                            ? branch
                            : List.of(branch.get(data.cheapest(branch.stream()
                                    .limit(MAX_COMBINATIONS)
                                    .map(scan -> scan.candidate.scan(false))
                                    .toList()))))
                    .toList();
        }

        private PlanNode unordered(List<Scan> scans) {
            if (!complete) {
                return new PlanNode.Fetch(records(scans, false), query.filter());
            }
            Filter common = scans.getFirst().rest.onDocuments();
            return scans.stream().allMatch(scan -> scan.rest.onDocuments().equals(common))
                    ? new PlanNode.Fetch(records(scans, true), common)
                    : new PlanNode.Or(documents(scans));
        }

        private List<PlanNode> documents(List<Scan> scans) {
            return scans.stream()
                    .map(scan -> complete
                            ? scan.rest.fetch(scan.candidate)
                            : new PlanNode.Fetch(scan.candidate.scan(false), query.filter()))
                    .toList();
        }
    }
}
