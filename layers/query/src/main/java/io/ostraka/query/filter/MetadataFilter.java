package io.ostraka.query.filter;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import java.util.function.Predicate;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Makes an equality filter match metadata that was stored with sorted fields, whatever the filter's own field order. */
@NullMarked
public final class MetadataFilter {
    private MetadataFilter() {}

    /** Adds the sorted form of each document that the filter compares with a metadata path. */
    public static Filter widen(Filter filter, Predicate<FieldPath> isMetadata) {
        return switch (filter) {
            case Filter.And(var all) -> new Filter.And(widen(all, isMetadata));
            case Filter.Or(var any) -> new Filter.Or(widen(any, isMetadata));
            case Filter.Nor(var none) -> new Filter.Nor(widen(none, isMetadata));
            case Filter.Field(var path, var test) when isMetadata.test(path) -> new Filter.Field(path, widen(test));
            default -> filter;
        };
    }

    private static List<Filter> widen(List<Filter> filters, Predicate<FieldPath> isMetadata) {
        return filters.stream().map(each -> widen(each, isMetadata)).toList();
    }

    private static ValueTest widen(ValueTest test) {
        return switch (test) {
            case ValueTest.Compare(var comparison, var operand)
            when comparison == ValueTest.Comparison.EQUAL && forms(operand).size() > 1 ->
                new ValueTest.In(forms(operand), List.of());
            case ValueTest.In(var values, var patterns) ->
                new ValueTest.In(
                        values.stream().flatMap(value -> forms(value).stream()).toList(), patterns);
            case ValueTest.Not(var all) -> new ValueTest.Not(widen(all));
            case ValueTest.AllOf(var all) -> new ValueTest.AllOf(widen(all));
            case ValueTest.ElementIs(var all) -> new ValueTest.ElementIs(widen(all));
            case ValueTest.ElementMatches(var filter) -> new ValueTest.ElementMatches(widen(filter, _ -> true));
            default -> test;
        };
    }

    private static List<ValueTest> widen(List<ValueTest> tests) {
        return tests.stream().map(MetadataFilter::widen).toList();
    }

    private static List<BsonValue> forms(BsonValue value) {
        BsonValue sorted = value.isDocument() || value.isArray() ? TimeSeries.sorted(value) : value;
        return ValueOrder.ORDER.compare(value, sorted) == 0 ? List.of(value) : List.of(value, sorted);
    }
}
