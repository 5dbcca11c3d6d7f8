package io.ostraka.query.column;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A number of matches at one end of each series, which suffice to answer a query. */
@NullMarked
public record SeriesLimit(long count, boolean latest) {
    /** Returns the limit for a query's sort and limit, and the {@code $group} that follows them, if any. */
    public static Optional<SeriesLimit> of(
            TimeSeries layout, SortPattern sort, long limit, Optional<Stage.Group> group) {
        if (limit > 0) {
            return startsWithLatest(layout, sort).map(latest -> new SeriesLimit(limit, latest));
        }
        if (group.isEmpty()
                || group.get().part() == Stage.Group.Part.COMBINE
                || !isOfSeries(layout, group.get().id(), true)) {
            return Optional.empty();
        }
        List<Optional<Boolean>> ends = group.get().fields().stream()
                .map(field -> picksLatest(layout, sort, field))
                .distinct()
                .toList();
        if (ends.isEmpty()) {
            return Optional.of(new SeriesLimit(1, false));
        }
        return ends.getFirst().filter(_ -> ends.size() == 1).map(latest -> new SeriesLimit(1, latest));
    }

    private static Optional<Boolean> picksLatest(TimeSeries layout, SortPattern sort, Stage.Accumulated field) {
        String name = field.kind().name();
        return switch (name) {
            case "$first", "$last" -> startsWithLatest(layout, sort).map(latest -> latest == name.equals("$first"));
            case "$top", "$bottom" ->
                startsWithLatest(layout, field.order()).map(latest -> latest == name.equals("$top"));
            case "$min", "$max" ->
                Optional.of(name.equals("$max"))
                        .filter(_ -> field.input() instanceof Expression.Field(var path)
                                && path.text().equals(layout.timeField()));
            default -> Optional.empty();
        };
    }

    /** Returns empty unless a sort orders each series by its time alone. */
    private static Optional<Boolean> startsWithLatest(TimeSeries layout, SortPattern sort) {
        List<SortPattern.Part> parts = sort.parts().stream()
                .filter(part -> !isMetadata(layout, part.path()))
                .toList();
        return sort.metadata().isEmpty()
                        && parts.size() == 1
                        && parts.getFirst().path().text().equals(layout.timeField())
                ? Optional.of(parts.getFirst().descending())
                : Optional.empty();
    }

    /** Null and missing metadata form one series, so a key must not tell them apart. */
    private static boolean isOfSeries(TimeSeries layout, Expression key, boolean missingIsNull) {
        return switch (key) {
            case Expression.Literal _ -> true;
            case Expression.Field(var path) -> isMetadata(layout, path) && (missingIsNull || path.length() > 1);
            case Expression.ObjectOf(var entries) ->
                entries.stream().allMatch(entry -> isOfSeries(layout, entry.value(), false));
            case Expression.FirstPresent(var parts) ->
                parts.getLast() instanceof Expression.Literal
                        && parts.stream().allMatch(part -> isOfSeries(layout, part, true));
            default -> false;
        };
    }

    private static boolean isMetadata(TimeSeries layout, FieldPath path) {
        return layout.metaField().equals(Optional.of(path.first()));
    }
}
