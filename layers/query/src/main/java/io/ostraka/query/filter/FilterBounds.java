package io.ostraka.query.filter;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.ValueTest.Comparison;
import io.ostraka.query.regex.Pattern;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.bson.BsonArray;
import org.bson.BsonNull;
import org.bson.BsonRegularExpression;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonUndefined;
import org.bson.BsonValue;

/**
 * Which values an indexed path of a matching document can have. What an index holds is meant: null where the path is
 * missing, undefined for an empty array, each element of an array.
 */
public final class FilterBounds {
    private static final Intervals NULL = Intervals.of(Interval.point(BsonNull.VALUE));

    /**
     * Bounds of one path.
     *
     * @param intervals at least one key of every matching document is in these
     * @param exact a document that has a key in these matches, as far as this path goes
     */
    public record Bounds(Intervals intervals, boolean exact) {
        static final Bounds ALL = new Bounds(Intervals.ALL, false);
    }

    private FilterBounds() {}

    /**
     * Asks a filter for the bounds of a path.
     *
     * @param single whether documents have one key on this path, as no array lies on it; else conditions on the same
     *     path may be met by different elements, and only one of them can bound the keys
     */
    public static Bounds of(Filter filter, FieldPath path, boolean single) {
        return of(filter, path, single ? ArrayDepth.NONE : ArrayDepth.ANY);
    }

    /** How many arrays can lie on a path, one within another. */
    public enum ArrayDepth {
        NONE,
        ONE,
        ANY
    }

    /** Returns the bounds of a path. Below its only array, the conditions of one {@code $elemMatch} concern one value. */
    public static Bounds of(Filter filter, FieldPath path, ArrayDepth depth) {
        boolean single = depth == ArrayDepth.NONE;
        return switch (filter) {
            case Filter.And(var all) -> conjunction(all, path, depth);
            case Filter.Or(var any) -> {
                Cancellation.checkBefore(any.size());
                List<Interval> all = new ArrayList<>();
                boolean exact = true;
                for (Filter part : any) {
                    Bounds bounds = of(part, path, depth);
                    if (bounds.intervals.isAll()) {
                        yield Bounds.ALL;
                    }
                    all.addAll(bounds.intervals.list());
                    // A part with conditions elsewhere is wider here than there.
                    exact &= bounds.exact && part instanceof Filter.Field;
                }
                yield new Bounds(Intervals.union(all), exact);
            }
            case Filter.Field(var where, var test) -> field(where, test, path, depth);
            case Filter.Always(var matches) -> matches ? Bounds.ALL : new Bounds(Intervals.NONE, true);
            case Filter.Expr(var expression, var unused) ->
                new Bounds(ExpressionBounds.of(expression, path, single), false);
            case Filter.Nor _, Filter.Schema _, Filter.Text _ -> Bounds.ALL;
        };
    }

    /** Combines halves, because intersecting many negations one by one takes quadratic time. */
    private static Bounds conjunction(List<Filter> all, FieldPath path, ArrayDepth depth) {
        if (all.size() <= 1) {
            Bounds only = all.isEmpty() ? Bounds.ALL : of(all.getFirst(), path, depth);
            return only.intervals.isAll() ? Bounds.ALL : only;
        }
        Cancellation.checkBefore(all.size());
        Bounds first = conjunction(all.subList(0, all.size() / 2), path, depth);
        Bounds second = conjunction(all.subList(all.size() / 2, all.size()), path, depth);
        if (first.intervals.isAll()) {
            return second;
        }
        return second.intervals.isAll() ? first : both(first, second, depth == ArrayDepth.NONE);
    }

    private static Bounds both(Bounds one, Bounds other, boolean single) {
        if (single) {
            return new Bounds(one.intervals.intersect(other.intervals), one.exact && other.exact);
        }
        return new Bounds(width(one.intervals) <= width(other.intervals) ? one.intervals : other.intervals, false);
    }

    /** Points before ranges, few before many, closed types before open ends. */
    public static int width(Intervals intervals) {
        return intervals.isPoints()
                ? intervals.list().size()
                : 1_000_000 + intervals.list().size();
    }

    private static Bounds field(FieldPath where, ValueTest test, FieldPath path, ArrayDepth depth) {
        boolean single = depth == ArrayDepth.NONE;
        if (where.equals(path)) {
            Bounds bounds = test(test, single);
            if (path.length() == 1 && single) {
                return bounds;
            }
            // Null is also the key of a path that ends early in an array, which neither equals null nor has a value.
            boolean nullable = bounds.intervals.contains(BsonNull.VALUE);
            boolean negated = test instanceof ValueTest.Not;
            if (path.hasIndex() && (nullable || negated)) {
                return Bounds.ALL;
            }
            if (single || !(nullable || negated)) {
                return bounds;
            }
            return new Bounds(path.length() == 1 ? bounds.intervals : bounds.intervals.union(NULL), false);
        }
        if (!where.isPrefixOf(path)) {
            return Bounds.ALL;
        }
        FieldPath below = path.from(where.length());
        if (test instanceof ValueTest.ElementMatches(var inner)) {
            // A position names an element of a nested array, which the index does not enter.
            return below.hasIndex()
                    ? Bounds.ALL
                    : new Bounds(of(inner, below, depth == ArrayDepth.ONE && !path.hasIndex()).intervals, false);
        }
        return single && !path.hasIndex() ? new Bounds(withinOperands(test, below), false) : Bounds.ALL;
    }

    /** Returns the values at a path within the documents that a test compares with. */
    private static Intervals withinOperands(ValueTest test, FieldPath below) {
        List<BsonValue> operands = switch (test) {
            case ValueTest.Compare(var comparison, var operand) when comparison == Comparison.EQUAL -> List.of(operand);
            case ValueTest.In(var values, var patterns) when patterns.isEmpty() -> values;
            default -> List.of();
        };
        List<Interval> points = new ArrayList<>();
        for (BsonValue operand : operands) {
            RawCursor value = operand.isDocument() ? below.find(RawDocument.of(operand.asDocument())) : null;
            if (value == null || value.isArray()) {
                return Intervals.ALL;
            }
            points.add(Interval.point(value.value()));
        }
        return points.isEmpty() ? Intervals.ALL : Intervals.union(points);
    }

    private static Bounds test(ValueTest test, boolean single) {
        return switch (test) {
            case ValueTest.Compare(var comparison, var operand) -> compare(comparison, operand);
            case ValueTest.In in -> {
                List<Interval> all = new ArrayList<>();
                boolean exact = in.patterns().isEmpty();
                for (BsonValue value : in.sortedValues()) {
                    Bounds bounds = compare(Comparison.EQUAL, value);
                    all.addAll(bounds.intervals.list());
                    exact &= bounds.exact;
                }
                in.patterns().forEach(pattern -> all.addAll(pattern(pattern).list()));
                yield new Bounds(Intervals.union(all), exact);
            }
            case ValueTest.Matches matches -> new Bounds(pattern(matches), false);
            case ValueTest.Mod _ -> new Bounds(Intervals.of(TypeRange.of(BsonType.INT32)), false);
            case ValueTest.ElementIs(var all) -> {
                Bounds bounds = Bounds.ALL;
                for (ValueTest part : all) {
                    // One element meets them all, so its key is in all of them.
                    bounds = new Bounds(bounds.intervals.intersect(elementBounds(part)), false);
                }
                yield bounds;
            }
            case ValueTest.AllOf(var all) -> {
                Bounds bounds = Bounds.ALL;
                for (ValueTest part : all) {
                    Cancellation.checkBefore(all.size());
                    bounds = both(bounds, test(part, single), false);
                }
                yield all.isEmpty() ? new Bounds(Intervals.NONE, true) : bounds;
            }
            case ValueTest.Not(var all) -> not(all);
            case ValueTest.TypeIs(var types) -> new Bounds(TypeRange.ofScalars(types), false);
            case ValueTest.Exists _,
                    ValueTest.Size _,
                    ValueTest.BitTest _,
                    ValueTest.GeoWithin _,
                    ValueTest.GeoIntersects _,
                    ValueTest.IsNear _,
                    ValueTest.ElementMatches _ -> Bounds.ALL;
        };
    }

    /** What looks into an element that is an array says nothing of that array's own key. */
    private static Intervals elementBounds(ValueTest test) {
        return switch (test) {
            case ValueTest.Compare _, ValueTest.In _, ValueTest.Matches _, ValueTest.Mod _, ValueTest.Not _ ->
                test(test, true).intervals;
            case ValueTest.Exists _,
                    ValueTest.TypeIs _,
                    ValueTest.Size _,
                    ValueTest.BitTest _,
                    ValueTest.GeoWithin _,
                    ValueTest.GeoIntersects _,
                    ValueTest.IsNear _,
                    ValueTest.ElementMatches _,
                    ValueTest.ElementIs _,
                    ValueTest.AllOf _ -> Intervals.ALL;
        };
    }

    private static Bounds not(List<ValueTest> all) {
        if (all.size() != 1) {
            return Bounds.ALL;
        }
        if (all.getFirst() instanceof ValueTest.Exists) {
            return new Bounds(NULL, false);
        }
        if (all.getFirst() instanceof ValueTest.Compare || all.getFirst() instanceof ValueTest.In) {
            Bounds inner = test(all.getFirst(), true);
            return inner.exact ? new Bounds(inner.intervals.complement(), true) : Bounds.ALL;
        }
        return Bounds.ALL;
    }

    private static Bounds compare(Comparison comparison, BsonValue operand) {
        return switch (operand.getBsonType()) {
            case NULL ->
                comparison == Comparison.GREATER || comparison == Comparison.LESS
                        ? new Bounds(Intervals.NONE, true)
                        : new Bounds(NULL, true);
            case ARRAY -> array(comparison, operand.asArray());
            case MIN_KEY, MAX_KEY ->
                comparison == Comparison.EQUAL ? new Bounds(Intervals.of(Interval.point(operand)), true) : Bounds.ALL;
            case REGULAR_EXPRESSION ->
                comparison == Comparison.EQUAL
                        ? new Bounds(Intervals.of(Interval.point(operand)), true)
                        : new Bounds(Intervals.of(TypeRange.of(operand.getBsonType())), false);
            default -> withinType(comparison, operand);
        };
    }

    /** A comparison reaches only values of its operand's type. An embedded document is one value, as in an index. */
    private static Bounds withinType(Comparison comparison, BsonValue operand) {
        Interval type = TypeRange.of(operand.getBsonType());
        Intervals reach = Intervals.of(type);
        boolean nan = Values.isNumber(operand) && Double.isNaN(Values.toDouble(operand));
        boolean exact = !type.isAll();
        if (nan && comparison != Comparison.EQUAL) {
            boolean equality = comparison == Comparison.GREATER_OR_EQUAL || comparison == Comparison.LESS_OR_EQUAL;
            return new Bounds(equality ? Intervals.of(Interval.point(operand)) : Intervals.NONE, true);
        }
        BsonValue low = type.low();
        boolean isNumber = Values.isNumber(operand);
        boolean lowInclusive = type.lowInclusive();
        if (isNumber) {
            low = new org.bson.BsonDouble(Double.NEGATIVE_INFINITY); // below it is only NaN, which is not less
        }
        Interval wanted = switch (comparison) {
            case EQUAL -> Interval.point(operand);
            case GREATER -> new Interval(operand, false, type.high(), type.highInclusive());
            case GREATER_OR_EQUAL -> new Interval(operand, true, type.high(), type.highInclusive());
            case LESS -> new Interval(low, lowInclusive, operand, false);
            case LESS_OR_EQUAL -> new Interval(low, lowInclusive, operand, true);
        };
        return new Bounds(
                comparison == Comparison.EQUAL
                        ? Intervals.of(wanted)
                        : Intervals.of(wanted).intersect(reach),
                comparison == Comparison.EQUAL || exact);
    }

    private static Bounds array(Comparison comparison, BsonArray operand) {
        if (comparison != Comparison.EQUAL) {
            return Bounds.ALL;
        }
        // The array is a whole element of another array, or the array at the path, of which an index holds elements.
        BsonValue first = operand.isEmpty() ? new BsonUndefined() : operand.get(0);
        return new Bounds(Intervals.union(List.of(Interval.point(operand), Interval.point(first))), false);
    }

    private static Intervals pattern(ValueTest.Matches matches) {
        Interval strings = Pattern.lenient(matches.pattern(), matches.options())
                .prefix()
                .map(prefix -> Interval.upTo(new BsonString(prefix), next(prefix)))
                .orElse(TypeRange.of(BsonType.STRING));
        return Intervals.union(
                List.of(strings, Interval.point(new BsonRegularExpression(matches.pattern(), matches.options()))));
    }

    /** The smallest string greater than all that begin with a prefix, or the end of strings. */
    private static BsonValue next(String text) {
        char last = text.charAt(text.length() - 1);
        if (Character.isSurrogate((char) (last + 1)) || Character.isSurrogate(last) || last == Character.MAX_VALUE) {
            return TypeRange.of(BsonType.STRING).high();
        }
        return new BsonString(text.substring(0, text.length() - 1) + (char) (last + 1));
    }

    /**
     * The values a filter demands paths to equal, in the order of the filter: what an upsert begins with, and what
     * names one owner of a shard key. Follows conjunctions, {@code $all}, {@code $in} of one value, {@code $or} of
     * one part. Null counts as a value.
     */
    public static Map<FieldPath, BsonValue> equalities(Filter filter) {
        Map<FieldPath, BsonValue> found = new LinkedHashMap<>();
        demanded(filter, found::putIfAbsent);
        return found;
    }

    /** Tells each value a filter demands of a path, in its order; of one path more than one if it does. */
    public static void demanded(Filter filter, BiConsumer<FieldPath, BsonValue> found) {
        switch (filter) {
            case Filter.And(var all) -> all.forEach(part -> demanded(part, found));
            case Filter.Or(var any) -> {
                List<Filter> possible = any.size() == 1
                        ? any
                        : any.stream().filter(part -> !hasEmptyList(part)).toList();
                if (possible.size() == 1
                        || (!possible.isEmpty()
                                && possible.getFirst() instanceof Filter.Field
                                && possible.stream().allMatch(possible.getFirst()::equals))) {
                    demanded(possible.getFirst(), found);
                }
            }
            case Filter.Field(var path, ValueTest.Compare(var comparison, var operand))
            when comparison == Comparison.EQUAL -> found.accept(path, operand);
            case Filter.Field(var path, ValueTest.In(var values, var patterns))
            when !values.isEmpty()
                    && patterns.isEmpty()
                    && values.stream().allMatch(value -> ValueOrder.equal(value, values.getFirst())) ->
                found.accept(path, values.getFirst());
            case Filter.Field(var path, ValueTest.AllOf(var all)) ->
                all.forEach(part -> demanded(new Filter.Field(path, part), found));
            case Filter.Field _, Filter.Nor _, Filter.Expr _, Filter.Schema _, Filter.Text _, Filter.Always _ -> {}
        }
    }

    /** Returns true if an empty {@code $in} or {@code $all} keeps the filter from matching anything. */
    private static boolean hasEmptyList(Filter filter) {
        return switch (filter) {
            case Filter.And(var all) -> all.stream().anyMatch(FilterBounds::hasEmptyList);
            case Filter.Or(var any) -> any.stream().allMatch(FilterBounds::hasEmptyList);
            case Filter.Field field ->
                field.test().equals(new ValueTest.In(List.of(), List.of()))
                        || field.test().equals(new ValueTest.AllOf(List.of()));
            default -> false;
        };
    }
}
