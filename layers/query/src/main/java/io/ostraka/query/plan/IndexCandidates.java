package io.ostraka.query.plan;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.FilterFolding;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.Implication;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.PartialIndexMatcher;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.Multikey;
import io.ostraka.query.index.WildcardBounds;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** How a query could use each of the indexes there are. */
final class IndexCandidates {
    private static final List<Intervals> COLLATED_TYPES = List.of(
            Intervals.of(Interval.upTo(new BsonString(""), new BsonDocument())),
            Intervals.of(Interval.upTo(new BsonDocument(), new BsonArray())),
            Intervals.of(Interval.upTo(new BsonArray(), new BsonBinary(new byte[0]))));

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

    ResidualFilter residual(Candidate candidate) {
        return ResidualFilter.of(candidate, query.filter(), bounded);
    }

    /** The ways to use an index. */
    List<Candidate> candidates(PlannedIndex index) {
        return switch (index.definition().method()) {
            case AccessMethod.Ordered _ -> ordered(index);
            case AccessMethod.Placement _ -> List.of(); // its keys do not say what documents hold
            case AccessMethod.Wildcard wildcard -> wildcard(index, wildcard);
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

    private List<Candidate> wildcard(PlannedIndex index, AccessMethod.Wildcard method) {
        List<Candidate> all = new ArrayList<>();
        for (WildcardBounds.Expanded each :
                WildcardBounds.of(index.definition(), method, bounded, index.multikey(), limits.scanRangesMax())) {
            if (hasOrderOf(index)) {
                all.add(new Candidate(
                        index, each.bounds(), each.multikey(), direction(each.bounds(), each.multikey())));
            } else if (valuesIgnoreCollation(each.bounds())) {
                all.add(ofOtherCollation(index, each.bounds(), each.multikey()));
            }
        }
        return all;
    }

    /** The paths in the keys of a wildcard index are strings too, but no collation applies to them. */
    private static boolean valuesIgnoreCollation(IndexBounds bounds) {
        for (int i = 0; i < bounds.over().size(); i++) {
            if (!bounds.over().get(i).path().equals(WildcardBounds.PATH)
                    && !ignoresCollation(bounds.fields().get(i))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the likeliest way to use an ordered index. */
    Candidate candidate(PlannedIndex index) {
        return ordered(index).getFirst();
    }

    private List<Candidate> ordered(PlannedIndex index) {
        List<Candidate> all = new ArrayList<>(1);
        for (IndexBounds bounds : IndexBounds.alternatives(
                index.definition().fields(), bounded, index.multikey(), limits.scanRangesMax())) {
            all.add(
                    hasOrderOf(index)
                            ? new Candidate(index, bounds, index.multikey(), direction(bounds, index.multikey()))
                            : ofOtherCollation(index, withoutText(index, bounds), index.multikey()));
        }
        return all;
    }

    /** Such an index gives the order only if the filter excludes strings from the sorted fields. */
    private Candidate ofOtherCollation(PlannedIndex index, IndexBounds bounds, long multikey) {
        Candidate unsorted = new Candidate(index, bounds, multikey, Candidate.Direction.UNSORTED);
        boolean ordered = query.sort().parts().stream()
                .mapToInt(part -> unsorted.positionOf(part.path()))
                .allMatch(at -> at >= 0
                        && COLLATED_TYPES.stream()
                                .allMatch(type ->
                                        bounds.fields().get(at).intersect(type).isNone()));
        return ordered ? new Candidate(index, bounds, multikey, direction(bounds, multikey)) : unsorted;
    }

    /** Removes the bounds that involve strings, for an index with another collation. */
    private IndexBounds withoutText(PlannedIndex index, IndexBounds bounds) {
        IndexBounds kept = bounds;
        for (int i = 0; i < bounds.constrained(); i++) {
            if (!ignoresCollation(asked(index, bounds, i))) {
                kept = kept.with(i, Intervals.ALL, limits.scanRangesMax());
            }
        }
        return kept;
    }

    /** The index that a hint names. @throws io.ostraka.core.error.CommandException 2 if there is none */
    PlannedIndex hinted(RawDocument hint) {
        List<PlannedIndex> visible =
                indexes.stream().filter(index -> !index.definition().hidden()).toList();
        Stream<PlannedIndex> meant = hint.firstName().isEmpty()
                ? visible.stream()
                        .filter(index -> new BsonString(index.definition().name()).equals(hint.get("")))
                : IndexDefinition.withKey(visible, PlannedIndex::definition, hint).stream();
        return meant.findFirst().orElseThrow(() -> Planner.unknownHint(hint));
    }

    /** Whether the index has every document the filter can match. */
    boolean isUsable(Candidate candidate) {
        IndexDefinition definition = candidate.index().definition();
        if (definition.hidden()) {
            return false;
        }
        if (!hasOrderOf(candidate.index())
                && (!candidate.isSelective()
                        || definition
                                .partial()
                                .filter(IndexCandidates::comparesText)
                                .isPresent())) {
            return false;
        }
        return definition.sparse() ? excludesAbsentKeys(candidate) : coversFilter(candidate.index());
    }

    /** A sparse index omits the keys in which every field is missing. */
    private boolean excludesAbsentKeys(Candidate candidate) {
        IndexBounds bounds = candidate.bounds();
        for (int i = 0; i < bounds.over().size(); i++) {
            IndexField field = bounds.over().get(i);
            if ((field.isValue() && !bounds.fields().get(i).contains(BsonNull.VALUE))
                    || ((candidate.multikey() == 0 || bounds.constrained() == 0)
                            && !field.path().hasIndex()
                            && Implication.requires(query.filter(), field.path()))) {
                return true;
            }
        }
        return false;
    }

    /** Whether the query implies the index's partial filter, if it has one. */
    boolean coversFilter(PlannedIndex index) {
        return index.definition()
                .partial()
                .map(partial -> PartialIndexMatcher.holdsAllMatches(partial)
                        && Implication.holds(
                                query.filter(),
                                partial,
                                Optional.of(query.collation())
                                        .filter(_ -> hasOrderOf(index) || !comparesText(partial))))
                .orElse(true);
    }

    /** Whether a collation can change what a partial filter matches. */
    private static boolean comparesText(Filter partial) {
        Predicate<BsonValue> collated =
                value -> Collation.concerns((byte) value.getBsonType().getValue());
        return Filters.anyLeaf(
                partial,
                leaf -> !(leaf instanceof Filter.Field field)
                        || switch (field.test()) {
                            case ValueTest.Exists _, ValueTest.TypeIs _ -> false;
                            case ValueTest.Compare compare -> collated.test(compare.operand());
                            case ValueTest.In in -> in.values().stream().anyMatch(collated);
                            default -> true;
                        });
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
        int at = 0;
        List<FieldPath> fixed = new ArrayList<>();
        for (int i = 0; i < fields.size(); i++) {
            // An array that contains the value may contain others, and sorts by them.
            if (bounds.fields().get(i).isPoint()
                    && (fields.get(i).isValue()
                            || (fields.get(i).isHashed()
                                    && FilterBounds.of(bounded, fields.get(i).path(), true)
                                            .intervals()
                                            .isPoint()))
                    && !Multikey.isSet(multikey, i)) {
                fixed.add(fields.get(i).path());
            }
        }
        Boolean backwards = null;
        for (SortPattern.Part part : wanted) {
            if (fixed.contains(part.path())) {
                continue;
            }
            while (at < fields.size() && bounds.fields().get(at).isPoint()) {
                at++;
            }
            if (at >= fields.size()) {
                return Candidate.Direction.UNSORTED;
            }
            IndexField field = fields.get(at);
            boolean reversed = field.isDescending() != part.descending();
            if (!field.path().equals(part.path())
                    || !field.isValue()
                    || Multikey.isSet(multikey, at) && !sortsArrays(bounds, multikey, at)
                    || backwards != null && backwards != reversed) {
                return Candidate.Direction.UNSORTED;
            }
            backwards = reversed;
            at++;
        }
        return backwards != null && backwards ? Candidate.Direction.BACKWARDS : Candidate.Direction.FORWARDS;
    }

    /** A scan of all elements meets a document first at its least or greatest one, by which it also sorts. */
    private boolean sortsArrays(IndexBounds bounds, long multikey, int field) {
        return query.limits().isEmpty()
                && Integer.bitCount((int) multikey) == 1
                && bounds.fields().get(field).isAll()
                && bounds.over().get(field).path().length() == 1;
    }

    /** The bounds of an index that has places in it. */
    IndexBounds boundsOfPlaces(PlannedIndex index) {
        IndexBounds bounds = IndexBounds.of(index.definition(), bounded, index.multikey(), limits.scanRangesMax());
        if (hasOrderOf(index)) {
            return bounds;
        }
        IndexBounds free = bounds;
        for (int i = 0; i < bounds.over().size(); i++) {
            if (!bounds.over().get(i).isGeo()
                    && !ignoresCollation(bounds.fields().get(i))) {
                free = free.with(i, Intervals.ALL, limits.scanRangesMax()); // its strings are in another order
            }
        }
        return free;
    }

    /** Whether all fields before the words have one value each, as only then their keys are together. */
    private boolean reachesWords(IndexBounds bounds, PlannedIndex index) {
        int words = 0;
        while (bounds.over().get(words).kind() != IndexField.Kind.TEXT) {
            Intervals values = bounds.fields().get(words);
            if (!values.isPoint() || !(hasOrderOf(index) || ignoresCollation(values))) {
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

    /** Whether the intervals have all or none of the strings, and likewise of the documents and the arrays. */
    private static boolean ignoresCollation(Intervals intervals) {
        return COLLATED_TYPES.stream()
                .allMatch(type -> intervals.intersect(type).isNone() || intervals.encloses(type));
    }
}
