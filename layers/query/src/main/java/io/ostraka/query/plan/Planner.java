package io.ostraka.query.plan;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.METADATA_MISSING;
import static io.ostraka.core.error.ErrorCode.NO_QUERY_EXECUTION_PLANS;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.GeoTests;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.Multikey;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonNull;

/**
 * Finds how a query can be answered, by the shape of the filter and the indexes alone: the longest equality prefix comes
 * first, then what also sorts, then what bounds at all. The rest of the filter is asked of the documents. Where there are
 * several ways a trial decides.
 */
public final class Planner {
    /** Plans by one index each that are compared. */
    private static final int CANDIDATES_MAX = 12;

    private final FindQuery query;
    private final Optional<Set<FieldPath>> shardKey;
    private final QueryLimits limits;
    private final IndexCandidates candidates;
    private final UnionPlans unions;
    private final PlanEnd end;
    private final Set<PlanningLimit> reached = EnumSet.noneOf(PlanningLimit.class);

    private Planner(
            FindQuery original, List<PlannedIndex> indexes, Optional<Set<FieldPath>> shardKey, QueryLimits limits) {
        Filter normal = ExpressionFilters.forPlanning(original.filter());
        // Folding a constant must not remove the condition that supplies scores or distances.
        boolean special = TextFilters.isIn(original.filter())
                ? !TextFilters.isIn(normal)
                : normal instanceof Filter.Always
                        && GeoTests.near(original.filter()).isPresent();
        query = special ? original : original.filtered(normal);
        this.shardKey = shardKey;
        this.limits = limits;
        candidates = new IndexCandidates(query, indexes, limits);
        end = new PlanEnd(original, shardKey);
        unions = new UnionPlans(query, indexes, limits, end, reached);
    }

    /**
     * Plans a query.
     *
     * @param indexes those that are ready, hidden ones too
     * @param shardKey the key's fields if documents this shard does not own must be left out
     * @throws io.ostraka.core.error.CommandException 2 if the hint names no index
     */
    public static PlanNode plan(
            FindQuery query, List<PlannedIndex> indexes, Optional<List<IndexField>> shardKey, QueryLimits limits) {
        return candidates(query, indexes, shardKey, limits).getFirst();
    }

    /**
     * All plans worth a trial, the one first that {@link #plan} gives.
     *
     * @param indexes those that are ready, hidden ones too
     * @param shardKey the key's fields if documents this shard does not own must be left out
     * @throws io.ostraka.core.error.CommandException 2 if the hint names no index
     */
    public static List<PlanNode> candidates(
            FindQuery query, List<PlannedIndex> indexes, Optional<List<IndexField>> shardKey, QueryLimits limits) {
        return candidates(query, indexes, shardKey, limits, DataProbe.NONE);
    }

    /** Returns the plans that suit a collection's contents. */
    public static List<PlanNode> candidates(
            FindQuery query,
            List<PlannedIndex> indexes,
            Optional<List<IndexField>> shardKey,
            QueryLimits limits,
            DataProbe data) {
        Optional<Set<FieldPath>> paths = shardKey.map(Planner::pathsOf);
        return new Planner(WordPlans.withRules(query, indexes), indexes, paths, limits).plans(data);
    }

    private static Set<FieldPath> pathsOf(List<IndexField> fields) {
        Set<FieldPath> paths = new HashSet<>();
        for (IndexField field : fields) {
            paths.add(field.path());
        }
        return paths;
    }

    /**
     * The plan that looks at one entry for each different value of a path, where an index has it and says all that
     * the query asks.
     *
     * @param query without a sort, and of all matching documents
     * @param path whose values are asked for
     */
    public static Optional<PlanNode> distinct(
            FindQuery query,
            FieldPath path,
            List<PlannedIndex> indexes,
            Optional<List<IndexField>> shardKey,
            QueryLimits limits) {
        Optional<RawDocument> hint = query.hint().filter(given -> !given.isEmpty());
        if (path.hasIndex() || (hint.isPresent() && "$natural".equals(hint.get().firstName()))) {
            return Optional.empty();
        }
        if (TextFilters.isIn(query.filter()) || GeoTests.near(query.filter()).isPresent()) {
            return Optional.empty();
        }
        Planner planner = new Planner(query, indexes, Optional.empty(), limits);
        List<PlannedIndex> allowed = hint.isPresent() ? List.of(planner.candidates.hinted(hint.get())) : indexes;
        return allowed.stream()
                .filter(index ->
                        (index.definition().isOrdered() || index.definition().method() instanceof AccessMethod.Wildcard)
                                && planner.candidates.hasOrderOf(index)
                                && !index.definition().hidden())
                .flatMap(index -> planner.candidates.candidates(index).stream())
                .filter(candidate -> planner.listsValues(candidate, path))
                .min(Comparator.comparingInt(
                                (Candidate candidate) -> -candidate.bounds().leadingPoints())
                        .thenComparingInt(candidate -> candidate.positionOf(path)))
                .map(best -> new PlanNode.DistinctScan(
                        new PlanNode.IndexScan(
                                best.index().definition(),
                                best.bounds(),
                                false,
                                best.multikey(),
                                false,
                                planner.candidates.residual(best).onKeys()),
                        path,
                        shardKey.isPresent()));
    }

    /** Whether the keys within the bounds hold exactly the values that the matching documents have at a path. */
    private boolean listsValues(Candidate candidate, FieldPath path) {
        int at = candidate.positionOf(path);
        if (at < 0 || query.filter().isEverything()) {
            return at == 0 && candidate.index().definition().partialFilter().isEmpty();
        }
        ResidualFilter rest = candidates.residual(candidate);
        return candidate.bounds().bounded() > 0
                && !Multikey.isSet(candidate.multikey(), at)
                && candidates.isUsable(candidate)
                && !rest.needsDocuments();
    }

    /** Returns the limits that planning a query reaches. */
    public static Set<PlanningLimit> limitsReached(FindQuery query, List<PlannedIndex> indexes, QueryLimits limits) {
        Planner planner = new Planner(WordPlans.withRules(query, indexes), indexes, Optional.empty(), limits);
        var _ = planner.plans(DataProbe.NONE);
        return planner.reached;
    }

    private List<PlanNode> plans(DataProbe data) {
        Optional<PlanNode> only = only();
        return only.isPresent() ? List.of(only.get()) : compared(data);
    }

    /** The one plan of a query that leaves no choice. */
    private Optional<PlanNode> only() {
        if (query.filter() instanceof Filter.Always(var matches) && !matches) {
            query.hint()
                    .filter(hint -> !hint.isEmpty() && !"$natural".equals(hint.firstName()))
                    .ifPresent(candidates::hinted);
            return Optional.of(end.finish(new PlanNode.Eof(), true));
        }
        Optional<RawDocument> hint = query.hint();
        Optional<Filter.Field> near = GeoTests.near(query.filter());
        Optional<Filter.Text> words = TextFilters.any(query.filter());
        checkMetadata(near.isPresent(), words.isPresent());
        if (near.isPresent()) {
            return Optional.of(new PlacePlans(query, candidates, end).plan(near.get()));
        }
        if (words.isPresent()) {
            return Optional.of(new WordPlans(query, candidates, unions, end).plan(words.get()));
        }
        if (query.limits().isPresent()) {
            return Optional.of(within(query.limits().get()));
        }
        if (hint.isPresent() && "$natural".equals(hint.get().firstName())) {
            return Optional.of(overCollection(SortPattern.naturalDirection(hint.get()) < 0));
        }
        if (hint.isPresent() && !hint.get().isEmpty()) {
            PlannedIndex index = candidates.hinted(hint.get());
            return Optional.of(over(Candidate.best(candidates.candidates(index))
                    .orElseThrow(() -> NO_QUERY_EXECUTION_PLANS.because(
                            "error processing query: planner returned error :: caused by :: No query solutions: the"
                                    + " hinted index %s does not have every document that may match",
                            index.definition().name()))));
        }
        return byId();
    }

    /** By a part of the hinted index, whatever the filter says. */
    private PlanNode within(KeyLimits keys) {
        if (query.hint()
                .filter(hint -> !hint.isEmpty() && !"$natural".equals(hint.firstName()))
                .isEmpty()) {
            throw NO_QUERY_EXECUTION_PLANS.because(
                    "When using min()/max() a hint of which index to use must be provided");
        }
        PlannedIndex index = candidates.hinted(query.hint().get());
        IndexBounds bounds = keys.on(index.definition());
        Candidate candidate = new Candidate(
                index,
                bounds,
                index.multikey(),
                candidates.hasOrderOf(index)
                        ? candidates.direction(bounds, index.multikey())
                        : Candidate.Direction.UNSORTED);
        return end.finish(
                end.owned(new PlanNode.Fetch(candidate.scan(false), query.filter())),
                query.sort().isEmpty() || candidate.isSorted());
    }

    /** Plans by the indexes that bound the query or give its order, the likeliest first. */
    private List<PlanNode> compared(DataProbe data) {
        List<Candidate> usable = new ArrayList<>();
        PlanMemory memory = new PlanMemory();
        for (PlannedIndex index : candidates.indexes()) {
            for (Candidate candidate : candidates.candidates(index)) {
                if (candidates.isUsable(candidate)) {
                    for (Intervals field : candidate.bounds().fields()) {
                        if (field.isNone()) {
                            return List.of(end.finish(new PlanNode.Eof(), true));
                        }
                    }
                    if (candidate.isSelective()
                            || candidate.isSorted()
                            || candidate.bounds().isSkipScan()) {
                        usable.add(candidate);
                        if (!memory.tryAdd(candidate.bounds())) {
                            // The request's own charge covers one large candidate.
                            usable.sort(Candidate.LIKELIEST_FIRST);
                            usable.subList(1, usable.size()).clear();
                        }
                    }
                }
            }
        }
        usable.sort(Candidate.LIKELIEST_FIRST);
        if (!usable.isEmpty() && usable.getFirst().score() >= Candidate.ONE_DOCUMENT) {
            return List.of(over(usable.getFirst()));
        }
        if (usable.size() > CANDIDATES_MAX) {
            reached.add(PlanningLimit.AND_SOLUTIONS);
        }
        List<PlanNode> plans = new ArrayList<>();
        List<PlanNode> skipScans = new ArrayList<>();
        for (Candidate candidate : usable.subList(0, Math.min(usable.size(), CANDIDATES_MAX))) {
            (candidate.bounds().isSkipScan() && !candidate.isSelective() && !ordersBy(candidate) ? skipScans : plans)
                    .add(over(candidate));
        }
        List<PlanNode> disjunctions = unions.plans(data);
        boolean bounds = !usable.isEmpty() && usable.getFirst().bounds().bounded() > 0;
        plans.addAll(bounds || !usable.isEmpty() && query.limit() > 0 ? plans.size() : 0, disjunctions);
        // A collection scan has no index keys to return.
        if (!bounds && (plans.isEmpty() || !query.metadata().contains(Metadata.INDEX_KEY))) {
            plans.add(overCollection(query.backwards()));
        }
        if (!skipScans.isEmpty() && data.allowsSkipScan()) {
            plans.addAll(skipScans);
        }
        return Collections.unmodifiableList(plans);
    }

    /** Whether the index supplies the order, as opposed to the filter fixing every sorted field. */
    private boolean ordersBy(Candidate candidate) {
        return candidate.isSorted()
                && query.sort().parts().stream().anyMatch(part -> candidate.positionOf(part.path()) == 0);
    }

    private void checkMetadata(boolean near, boolean words) {
        for (Metadata each : query.metadata()) {
            boolean available = switch (each) {
                case TEXT_SCORE -> words;
                case GEO_NEAR_DISTANCE -> near;
                case INDEX_KEY, RECORD_ID, SEARCH_SCORE, VECTOR_SEARCH_SCORE, SCORE -> true;
                case SEARCH_HIGHLIGHTS, SEARCH_SEQUENCE_TOKEN, SCORE_DETAILS -> true;
                case SORT_KEY -> !query.sort().isEmpty();
                case RAND_VAL -> false;
            };
            if (!available) {
                throw METADATA_MISSING.because("query requires %s metadata, but it is not available", each.inWords());
            }
        }
    }

    private Optional<PlanNode> byId() {
        boolean exactly =
                query.filter() instanceof Filter.Field(var path, ValueTest.Compare(var comparison, var operand))
                        && path.text().equals("_id")
                        && comparison == ValueTest.Comparison.EQUAL
                        && !operand.isArray()
                        && !operand.isNull();
        if (!exactly) {
            return Optional.empty();
        }
        for (PlannedIndex index : candidates.indexes()) {
            Candidate candidate = index.definition().isId() ? candidates.candidate(index) : null;
            if (candidate != null && candidate.bounds().bounded() > 0) {
                // A migration can bring together documents with one _id, so a sort still applies.
                PlanNode lookup = end.owned(new PlanNode.IdLookup(index.definition(), candidate.bounds()));
                return Optional.of(end.finish(lookup, query.sort().isEmpty()));
            }
        }
        return Optional.empty();
    }

    private PlanNode overCollection(boolean backwards) {
        boolean anyOrder = !backwards && query.hint().isEmpty();
        return end.finish(
                end.owned(new PlanNode.CollectionScan(query.filter(), backwards, anyOrder)),
                query.sort().isEmpty());
    }

    private PlanNode over(Candidate candidate) {
        ResidualFilter rest = candidates.residual(candidate);
        boolean decided = !rest.needsDocuments();
        boolean sorted = query.sort().isEmpty() || candidate.isSorted();
        if (decided
                && sorted
                && shardKey.isEmpty()
                && query.metadata().isEmpty()
                && query.read().filter(Set::isEmpty).isPresent()) {
            return end.finish(candidate.scan(false, rest.onKeys()), true);
        }
        if (decided && sorted && isCovered(candidate)) {
            return end.finish(end.owned(candidate.scan(true, rest.onKeys())), true);
        }
        if (decided && query.countOnly() && holdsShardKey(candidate)) {
            return end.finish(end.owned(candidate.scan(shardKey.isPresent(), rest.onKeys())), true);
        }

        if (!sorted) {
            boolean onKeys = holdsSortKeys(candidate);
            Optional<PlanNode> merged = MergedScans.of(
                    MergedScans.sortedParts(candidate, candidates, limits, reached), rest, query.sort(), onKeys);
            if (merged.isPresent()) {
                return end.finish(end.owned(merged.get()), true);
            }
            if (onKeys && decided && query.limit() > 0 && !query.countOnly() && holdsShardKey(candidate)) {
                PlanNode first = end.sorted(end.owned(candidate.scan(true, rest.onKeys())));
                return end.finish(new PlanNode.Fetch(first, Filter.And.EVERYTHING), true);
            }
        }
        return end.finish(end.owned(rest.fetch(candidate)), sorted);
    }

    /** Whether documents made of the index keys sort as the stored ones do. */
    private boolean holdsSortKeys(Candidate candidate) {
        return query.metadata().isEmpty()
                && candidate.holds(query.sort().parts().stream()
                        .map(SortPattern.Part::path)
                        .toList());
    }

    private boolean isCovered(Candidate candidate) {
        return (query.projection().isPresent() || query.read().isPresent())
                && (query.projection().isEmpty() || !selectsMissing(candidate.bounds()))
                && holdsShardKey(candidate)
                && query.metadata().isEmpty()
                && query.projection()
                        .<Collection<FieldPath>>flatMap(Projection::keptPaths)
                        .or(query::read)
                        .map(candidate::holds)
                        .orElse(false);
    }

    /** A covered projection shows a missing field as null. That is avoided where the filter selects such documents, and in a skip scan. */
    private static boolean selectsMissing(IndexBounds bounds) {
        return bounds.isSkipScan()
                || bounds.fields().stream().anyMatch(field -> !field.isAll() && field.contains(BsonNull.VALUE));
    }

    private boolean holdsShardKey(Candidate candidate) {
        return shardKey.isEmpty() || candidate.holds(shardKey.get());
    }

    /** Returns the error for a hint that names no index. */
    public static CommandException unknownHint(RawDocument hint) {
        return BAD_VALUE.because(
                "error processing query: planner returned error :: caused by :: hint provided does not correspond to an"
                        + " existing index: %s",
                hint);
    }
}
