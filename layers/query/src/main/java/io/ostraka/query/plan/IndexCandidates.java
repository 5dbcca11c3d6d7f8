package io.ostraka.query.plan;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.FilterFolding;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.PartialIndexMatcher;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.WildcardBounds;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonNull;
import org.bson.BsonType;
import org.bson.BsonUndefined;

/** How a query could use each of the indexes there are. */
final class IndexCandidates {
    private static final int STRINGS = ValueOrder.canonicalType(BsonType.STRING);
    private static final int DOCUMENTS = ValueOrder.canonicalType(BsonType.DOCUMENT);
    private static final int ARRAYS = ValueOrder.canonicalType(BsonType.ARRAY);

    private final FindQuery query;
    /** What indexes of the query's collation are asked for bounds. */
    private final Filter bounded;

    private final List<PlannedIndex> indexes;
    private final QueryLimits limits;

    IndexCandidates(FindQuery query, List<PlannedIndex> indexes, QueryLimits limits) {
        this.query = query;
        this.bounded = FilterFolding.fold(query.filter(), query.collation());
        this.indexes = indexes;
        this.limits = limits;
    }

    /** Those that are ready, hidden ones too. */
    List<PlannedIndex> indexes() {
        return indexes;
    }

    /** The filter as it is asked for bounds. */
    Filter bounded() {
        return bounded;
    }

    /** The ways to use an index. */
    List<Candidate> candidates(PlannedIndex index) {
        return switch (index.definition().method()) {
            case AccessMethod.Ordered _ -> List.of(candidate(index));
            case AccessMethod.Placement _ -> List.of(); // its keys do not say what documents hold
            case AccessMethod.Wildcard _ when !hasOrderOf(index) -> List.of();
            case AccessMethod.Wildcard wildcard ->
                WildcardBounds.of(index.definition(), wildcard, bounded, index.multikey(), limits.scanRangesMax())
                        .stream()
                        .map(each -> new Candidate(
                                index, each.bounds(), each.multikey(), direction(each.bounds(), each.multikey())))
                        .toList();
            case AccessMethod.Planar _, AccessMethod.Sphere _ -> {
                IndexBounds bounds = boundsOfPlaces(index);
                boolean asked = false;
                for (int i = 0; i < bounds.over().size(); i++) {
                    asked |= bounds.over().get(i).isGeo()
                            && !bounds.fields().get(i).isAll();
                }
                // It has no keys of documents without a place.
                yield asked
                        ? List.of(new Candidate(index, bounds, index.multikey(), direction(bounds, index.multikey())))
                        : List.of();
            }
            case AccessMethod.Text _ -> {
                IndexBounds bounds =
                        IndexBounds.of(index.definition(), query.filter(), index.multikey(), limits.scanRangesMax());
                boolean asked = TextFilters.required(query.filter()).isPresent() && reachesWords(bounds, index);
                yield asked
                        ? List.of(new Candidate(index, bounds, index.multikey(), Candidate.Direction.UNSORTED))
                        : List.of();
            }
        };
    }

    /** The way to use an ordered index. */
    Candidate candidate(PlannedIndex index) {
        IndexBounds bounds = bounds(index, bounded);
        if (hasOrderOf(index)) {
            return new Candidate(index, bounds, index.multikey(), direction(bounds, index.multikey()));
        }
        // Its strings are in another order: it can be used where none is meant, and orders nothing.
        boolean apart = bounds.bounded() > 0;
        for (int i = 0; i < bounds.bounded() && apart; i++) {
            apart = isWithoutText(asked(index, bounds, i));
        }
        return new Candidate(
                index,
                apart ? bounds : bounds(index, Filter.EVERYTHING),
                index.multikey(),
                Candidate.Direction.UNSORTED);
    }

    /** The index that a hint names. @throws io.ostraka.core.error.CommandException 2 if there is none */
    PlannedIndex hinted(RawDocument hint) {
        for (PlannedIndex index : indexes) {
            IndexDefinition definition = index.definition();
            boolean named = hint.firstName().isEmpty();
            boolean meant = named
                    ? hint.get("").isString()
                            && hint.get("").asString().getValue().equals(definition.name())
                    : IndexDefinition.fields(hint).equals(definition.fields());
            if (meant && !definition.hidden()) {
                return index;
            }
        }
        throw BAD_VALUE.because(
                "error processing query: planner returned error :: caused by :: hint provided does not correspond to an"
                        + " existing index: %s",
                hint);
    }

    /** Whether the index has every document the filter can match. */
    boolean isUsable(Candidate candidate) {
        IndexDefinition definition = candidate.index().definition();
        if (definition.hidden()) {
            return false;
        }
        if (!hasOrderOf(candidate.index())
                && (candidate.bounds().bounded() == 0 || definition.partial().isPresent())) {
            return false;
        }
        if (definition.sparse()) {
            Intervals first = candidate.bounds().fields().getFirst();
            return definition.fields().getFirst().isValue()
                    && !first.contains(BsonNull.VALUE)
                    && !first.contains(new BsonUndefined());
        }
        return definition.partial().map(asked -> implies(query.filter(), asked)).orElse(true);
    }

    /** Whether a filter says, word for word, all that another one says. */
    static boolean implies(Filter filter, Filter asked) {
        if (!PartialIndexMatcher.holdsAllMatches(asked)) {
            return false;
        }
        if (asked instanceof Filter.And(var all)) {
            return all.stream().allMatch(part -> implies(filter, part));
        }
        return filter.equals(asked)
                || filter instanceof Filter.And(var parts) && parts.stream().anyMatch(part -> implies(part, asked));
    }

    /** Whether its strings are in the query's order. */
    boolean hasOrderOf(PlannedIndex index) {
        return index.definition().collation().equals(query.collation());
    }

    /** Whether walking the index gives the order asked for. */
    Candidate.Direction direction(IndexBounds bounds, long multikey) {
        List<IndexField> fields = bounds.over();
        List<SortPattern.Part> wanted = query.sort().parts();
        if (wanted.isEmpty()) {
            return Candidate.Direction.UNSORTED;
        }
        int at = bounds.leadingPoints();
        List<FieldPath> fixed = new ArrayList<>(at);
        // An array that contains the value may contain others, and sorts by them.
        if ((multikey & (1L << at) - 1) == 0) {
            for (IndexField field : fields.subList(0, at)) {
                if (field.isValue()) {
                    fixed.add(field.path());
                }
            }
        }
        Boolean backwards = null;
        for (SortPattern.Part part : wanted) {
            if (fixed.contains(part.path())) {
                continue;
            }
            if (at >= fields.size()) {
                return Candidate.Direction.UNSORTED;
            }
            IndexField field = fields.get(at);
            boolean reversed = field.isDescending() != part.descending();
            if (!field.path().equals(part.path())
                    || !field.isValue()
                    || (multikey >>> at & 1) == 1
                    || backwards != null && backwards != reversed) {
                return Candidate.Direction.UNSORTED;
            }
            backwards = reversed;
            at++;
        }
        return backwards != null && backwards ? Candidate.Direction.BACKWARDS : Candidate.Direction.FORWARDS;
    }

    /** The bounds of an index that has places in it. */
    IndexBounds boundsOfPlaces(PlannedIndex index) {
        IndexBounds bounds = IndexBounds.of(index.definition(), bounded, index.multikey(), limits.scanRangesMax());
        if (hasOrderOf(index)) {
            return bounds;
        }
        IndexBounds free = bounds;
        for (int i = 0; i < bounds.over().size(); i++) {
            if (!bounds.over().get(i).isGeo()) {
                free = free.with(i, Intervals.ALL, limits.scanRangesMax()); // its strings are in another order
            }
        }
        return free;
    }

    /** Whether all fields before the words have one value each, as only then their keys are together. */
    private boolean reachesWords(IndexBounds bounds, PlannedIndex index) {
        int words = 0;
        while (bounds.over().get(words).kind() != IndexField.Kind.TEXT) {
            if (!bounds.fields().get(words).isPoint() || !hasOrderOf(index)) {
                return false;
            }
            words++;
        }
        return true;
    }

    /** What a filter asks of a field: where that is hashed, what the hashes are of. */
    private Intervals asked(PlannedIndex index, IndexBounds bounds, int at) {
        IndexField field = index.definition().fields().get(at);
        return field.isHashed()
                ? FilterBounds.of(bounded, field.path(), (index.multikey() >>> at & 1) == 0)
                        .intervals()
                : bounds.fields().get(at);
    }

    private IndexBounds bounds(PlannedIndex index, Filter filter) {
        return IndexBounds.of(index.definition().fields(), filter, index.multikey(), limits.scanRangesMax());
    }

    /** Whether all values of these intervals are of one type each, and none of one that holds strings. */
    private static boolean isWithoutText(Intervals intervals) {
        return intervals.list().stream().allMatch(interval -> {
            int low = ValueOrder.canonicalType(interval.low().getBsonType());
            int high = ValueOrder.canonicalType(interval.high().getBsonType());
            return low == high && low != STRINGS && low != DOCUMENTS && low != ARRAYS;
        });
    }
}
