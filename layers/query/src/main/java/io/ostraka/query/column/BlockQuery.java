package io.ostraka.query.column;

import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.TimeBins;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A filter and a {@code $group} that can run on blocks of columns.
 *
 * @param seriesFilter the conditions on the metadata that run first
 * @param lateSeriesFilter the conditions on the metadata that can fail, and so apply only to series with a matching row
 * @param conditions the other conditions, each on a top-level field
 * @param keyMillis a series has one group key within each multiple of this interval; 0 if the key ignores the time
 * @param fields the columns needed
 */
@NullMarked
public record BlockQuery(
        TimeSeries layout,
        Filter filter,
        Stage.Group group,
        Filter seriesFilter,
        Filter lateSeriesFilter,
        List<Filter.Field> conditions,
        long keyMillis,
        Set<String> fields) {

    /** The accumulators whose result does not depend on the order of their input, apart from rounding. */
    private static final Set<String> UNORDERED =
            Set.of("$sum", "$avg", "$min", "$max", "$count", "$stdDevPop", "$stdDevSamp");

    /** Returns empty unless the key uses only metadata and time bins, and the rest only top-level fields. */
    public static Optional<BlockQuery> of(TimeSeries layout, Filter filter, Stage.Group group) {
        Analysis analysis = new Analysis(layout);
        boolean supported = group.part() != Stage.Group.Part.COMBINE
                // An expression can be random, so it must run for each measurement.
                && !Filters.hasExpression(filter)
                && analysis.acceptFilter(filter)
                && analysis.acceptKey(group.id())
                && group.fields().stream().allMatch(analysis::acceptAccumulator);
        return supported
                ? Optional.of(new BlockQuery(
                        layout,
                        filter,
                        group,
                        new Filter.And(analysis.ofSeries),
                        new Filter.And(analysis.lateOfSeries),
                        List.copyOf(analysis.conditions),
                        analysis.keyMillis,
                        Set.copyOf(analysis.fields)))
                : Optional.empty();
    }

    private static final class Analysis {
        private final TimeSeries layout;
        private final List<Filter> ofSeries = new ArrayList<>();
        private final List<Filter> lateOfSeries = new ArrayList<>();
        private final List<Filter.Field> conditions = new ArrayList<>();
        private final Set<String> fields = new HashSet<>();
        private long keyMillis;

        Analysis(TimeSeries layout) {
            this.layout = layout;
            fields.add(layout.timeField());
        }

        boolean acceptFilter(Filter filter) {
            if (filter instanceof Filter.And(var all)) {
                return all.stream().allMatch(this::acceptFilter);
            }
            if (isOfSeries(filter)) {
                (!conditions.isEmpty() && Filters.canFail(filter) ? lateOfSeries : ofSeries).add(filter);
                return true;
            }
            if (filter instanceof Filter.Field condition
                    && condition.path().length() == 1
                    && !(condition.test() instanceof ValueTest.IsNear)) {
                conditions.add(condition);
                fields.add(condition.path().first());
                return true;
            }
            return false;
        }

        private boolean isOfSeries(Filter filter) {
            return switch (filter) {
                case Filter.Field(var path, var test) -> isMeta(path.first()) && !(test instanceof ValueTest.IsNear);
                case Filter.And(var all) -> all.stream().allMatch(this::isOfSeries);
                case Filter.Or(var any) -> any.stream().allMatch(this::isOfSeries);
                case Filter.Nor(var none) -> none.stream().allMatch(this::isOfSeries);
                default -> false;
            };
        }

        boolean acceptKey(Expression key) {
            return switch (key) {
                case Expression.Literal _ -> true;
                case Expression.Field(var path) -> isMeta(path.first());
                case Expression.ObjectOf(var entries) -> entries.stream().allMatch(entry -> acceptKey(entry.value()));
                default -> {
                    OptionalLong step = TimeBins.stepMillis(key, layout.timeField());
                    // Each possible step divides the larger ones.
                    step.ifPresent(millis -> keyMillis = keyMillis == 0 ? millis : Math.min(keyMillis, millis));
                    yield step.isPresent();
                }
            };
        }

        boolean acceptAccumulator(Stage.Accumulated field) {
            if (field.input() instanceof Expression.Field(var path) && path.length() == 1 && !isMeta(path.first())) {
                fields.add(path.first());
            } else if (!(field.input() instanceof Expression.Literal)) {
                return false;
            }
            return UNORDERED.contains(field.kind().name());
        }

        private boolean isMeta(String field) {
            return layout.metaField().filter(field::equals).isPresent();
        }
    }
}
