package io.ostraka.query.filter;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import java.util.Optional;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Proves that every document that matches one filter matches another. False means that it found no proof. */
@NullMarked
public final class Implication {
    /** The search is quadratic in the filters' sizes, so it gives up after this many steps. */
    private static final int MAX_STEPS = 20_000;

    private final Optional<Collation> collation;
    private int steps;

    private Implication(Optional<Collation> collation) {
        this.collation = collation;
    }

    /** Compares values by the collation that both filters use. Without one, it accepts only identical comparisons. */
    public static boolean holds(Filter known, Filter wanted, Optional<Collation> collation) {
        return new Implication(collation).implies(known, Filters.normalize(wanted));
    }

    /** Whether every matching document has a value, which may be null, at a path. */
    public static boolean requires(Filter known, FieldPath path) {
        return holds(known, new Filter.Field(path, new ValueTest.Exists()), Optional.empty());
    }

    private boolean implies(Filter known, Filter wanted) {
        if (++steps > MAX_STEPS) {
            return false;
        }
        if (known.equals(wanted)) {
            return true;
        }
        if (wanted instanceof Filter.And(var all)) {
            return all.stream().allMatch(part -> implies(known, part));
        }
        if (known instanceof Filter.Or(var any)) {
            return any.stream().allMatch(branch -> implies(branch, wanted));
        }
        if (known instanceof Filter.And(var all) && all.stream().anyMatch(part -> implies(part, wanted))) {
            return true;
        }
        if (wanted instanceof Filter.Or(var any)) {
            return any.stream().anyMatch(branch -> implies(known, branch));
        }
        return known instanceof Filter.Field one && wanted instanceof Filter.Field other && impliesField(one, other);
    }

    private boolean impliesField(Filter.Field known, Filter.Field wanted) {
        if (known.path().hasIndex() || wanted.path().hasIndex()) {
            return false;
        }
        boolean samePath = known.path().equals(wanted.path());
        if (wanted.test() instanceof ValueTest.Exists) {
            return (samePath || wanted.path().isPrefixOf(known.path())) && needsValue(known.test(), known.path());
        }
        if (wanted.test() instanceof ValueTest.TypeIs(var types)) {
            return samePath && known.test() instanceof ValueTest.TypeIs(var own) && types.containsAll(own);
        }
        if (!samePath || collation.isEmpty() || !comparesScalars(known.test()) || !comparesScalars(wanted.test())) {
            return false;
        }
        FilterBounds.Bounds accepted = bounds(wanted);
        Intervals values = bounds(known).intervals();
        steps += (values.list().size() + accepted.intervals().list().size()) / 100;
        return accepted.exact() && accepted.intervals().encloses(values);
    }

    private FilterBounds.Bounds bounds(Filter.Field field) {
        return FilterBounds.of(FilterFolding.fold(field, collation.orElseThrow()), field.path(), true);
    }

    private static boolean comparesScalars(ValueTest test) {
        return switch (test) {
            case ValueTest.Compare compare -> !compare.operand().isArray();
            case ValueTest.In in ->
                in.patterns().isEmpty() && in.values().stream().noneMatch(BsonValue::isArray);
            default -> false;
        };
    }

    private static boolean needsValue(ValueTest test, FieldPath path) {
        return switch (test) {
            case ValueTest.Compare(var _, var operand) ->
                !(operand.isNull() || operand instanceof BsonMinKey || operand instanceof BsonMaxKey);
            case ValueTest.In in -> !in.values().contains(BsonNull.VALUE);
            case ValueTest.AllOf(var all) -> all.stream().anyMatch(part -> needsValue(part, path));
            // Below an empty array, a path has no value and is not null either.
            case ValueTest.Not not -> path.length() == 1 && excludesNull(not);
            default -> true;
        };
    }

    /** Whether a negation rejects null, and with it a missing field. */
    public static boolean excludesNull(ValueTest.Not test) {
        return test.all().stream().allMatch(Implication::equalsNull);
    }

    private static boolean equalsNull(ValueTest test) {
        return test.equals(new ValueTest.Compare(ValueTest.Comparison.EQUAL, BsonNull.VALUE))
                || (test instanceof ValueTest.In in && in.values().contains(BsonNull.VALUE));
    }
}
