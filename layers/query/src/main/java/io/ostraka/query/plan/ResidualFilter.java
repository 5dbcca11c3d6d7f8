package io.ostraka.query.plan;

import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.Multikey;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * The conditions that an index's bounds do not enforce.
 *
 * @param onKeys those that can be tested before the fetch
 */
@NullMarked
record ResidualFilter(Filter onKeys, Filter onDocuments) {
    /** A key filter is tested for every key in the bounds, so a long {@code $or} is left to a union. */
    private static final int MAX_KEY_CONDITIONS = 32;

    /** Splits a normalized filter. {@code folded} is the same filter with collation keys, from which the bounds were derived. */
    static ResidualFilter of(Candidate candidate, Filter filter, Filter folded) {
        List<Filter> onKeys = new ArrayList<>();
        List<Filter> onDocuments = new ArrayList<>();
        List<Filter> conditions = Filters.conjuncts(filter);
        List<Filter> compared = Filters.conjuncts(folded);
        Cancellation.checkBefore(conditions.size());
        for (int i = 0; i < conditions.size(); i++) {
            Filter condition = conditions.get(i);
            if (!isEnforced(candidate, compared.get(i))) {
                // A pattern can fail, so it must not see a document that an earlier condition, such as a view's,
                // removes.
                boolean early =
                        fitsKeys(candidate, condition) && (onDocuments.isEmpty() || !Filters.hasPattern(condition));
                (early ? onKeys : onDocuments).add(condition);
            }
        }
        return new ResidualFilter(Filters.and(onKeys), Filters.and(onDocuments));
    }

    boolean needsDocuments() {
        return !onDocuments.isEverything();
    }

    PlanNode fetch(Candidate candidate) {
        return new PlanNode.Fetch(candidate.scan(false, onKeys), onDocuments);
    }

    private static boolean isEnforced(Candidate candidate, Filter condition) {
        Filter first = condition instanceof Filter.Or(var any) && !any.isEmpty() ? any.getFirst() : condition;
        if (!(first instanceof Filter.Field(var path, var _))) {
            return false;
        }
        int at = candidate.positionOf(path);
        if (at < 0 || candidate.bounds().fields().get(at).isAll()) {
            return false;
        }
        boolean single = !Multikey.isSet(candidate.multikey(), at);
        FilterBounds.Bounds own = FilterBounds.of(condition, path, single);
        return own.exact()
                && (single
                        || (candidate.index().definition().isOrdered()
                                && !path.hasIndex()
                                && own.intervals()
                                        .encloses(candidate.bounds().fields().get(at))));
    }

    private static boolean fitsKeys(Candidate candidate, Filter condition) {
        IndexDefinition index = candidate.index().definition();
        return index.isOrdered()
                && index.collation().isSimple()
                && !Filters.anyLeaf(
                        condition, leaf -> !(leaf instanceof Filter.Field field && fitsKey(candidate, field)))
                && Filters.fields(condition).size() <= MAX_KEY_CONDITIONS;
    }

    private static boolean fitsKey(Candidate candidate, Filter.Field field) {
        int at = candidate.positionOf(field.path());
        return at >= 0
                && !Multikey.isSet(candidate.multikey(), at)
                && !field.path().hasIndex()
                && treatsMissingAsNull(field.test());
    }

    private static boolean treatsMissingAsNull(ValueTest test) {
        return switch (test) {
            case ValueTest.Compare _, ValueTest.In _, ValueTest.Matches _, ValueTest.Mod _, ValueTest.BitTest _ -> true;
            case ValueTest.TypeIs(var types) -> !types.contains(BsonType.NULL.getValue());
            case ValueTest.Not(var all) -> all.stream().allMatch(ResidualFilter::treatsMissingAsNull);
            default -> false;
        };
    }
}
