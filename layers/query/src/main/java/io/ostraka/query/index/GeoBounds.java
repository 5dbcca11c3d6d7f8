package io.ostraka.query.index;

import io.ostraka.core.memory.ExpansionMeter;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.geo.Area;
import io.ostraka.query.geo.CellRange;
import io.ostraka.query.geo.PlaneCells;
import io.ostraka.query.geo.SphereCells;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonInt64;

/** Among which cells documents that match a filter lie; of several conditions on a field the narrowest counts. */
public final class GeoBounds {
    private GeoBounds() {}

    /** The cells of an area, in an index of this method. */
    public static Intervals of(Area area, AccessMethod method) {
        return of(area, method, new ExpansionMeter());
    }

    private static Intervals of(Area area, AccessMethod method, ExpansionMeter memory) {
        return switch (method) {
            case AccessMethod.Sphere _ ->
                area.onSphere() ? intervals(SphereCells.of(area.regions(), memory)) : Intervals.ALL;
            case AccessMethod.Planar planar -> intervals(cells(planar).of(area, memory));
            case AccessMethod.Ordered _, AccessMethod.Placement _, AccessMethod.Wildcard _, AccessMethod.Text _ ->
                Intervals.ALL;
        };
    }

    /** The cells of a plane. */
    public static PlaneCells cells(AccessMethod.Planar planar) {
        return new PlaneCells(planar.bits(), planar.min(), planar.max());
    }

    /** Those of the documents that match a filter. */
    static Intervals of(Filter filter, FieldPath path, AccessMethod method) {
        return of(filter, path, method, new ExpansionMeter());
    }

    private static Intervals of(Filter filter, FieldPath path, AccessMethod method, ExpansionMeter memory) {
        return switch (filter) {
            case Filter.And(var all) -> {
                Intervals best = Intervals.ALL;
                for (Filter part : all) {
                    Intervals next = of(part, path, method, memory);
                    // One document lies in many cells, so that two conditions cannot be taken together.
                    if (width(next) < width(best)) {
                        best = next;
                    }
                }
                yield best;
            }
            case Filter.Or(var any) -> {
                List<Interval> all = new ArrayList<>();
                any.forEach(part -> all.addAll(of(part, path, method, memory).list()));
                yield Intervals.union(all);
            }
            case Filter.Field(var where, var test) when where.equals(path) -> of(test, method, memory);
            case Filter.Field _, Filter.Nor _, Filter.Expr _, Filter.Schema _, Filter.Text _, Filter.Always _ ->
                Intervals.ALL;
        };
    }

    private static Intervals of(ValueTest test, AccessMethod method, ExpansionMeter memory) {
        return switch (test) {
            case ValueTest.GeoWithin(var area, var unused) -> of(area, method, memory);
            case ValueTest.GeoIntersects(var geometry, var unused)
            when method instanceof AccessMethod.Sphere -> intervals(SphereCells.of(geometry, memory));
            default -> Intervals.ALL;
        };
    }

    /** Is proportional to the area of the cells. Halving the keys keeps their difference from overflowing. */
    private static double width(Intervals cells) {
        return cells.isAll()
                ? Double.POSITIVE_INFINITY
                : cells.list().stream()
                        .mapToDouble(range -> range.high().asInt64().getValue() / 2
                                - range.low().asInt64().getValue() / 2)
                        .sum();
    }

    private static Intervals intervals(List<CellRange> cells) {
        return Intervals.union(cells.stream()
                .map(cell -> Interval.closed(new BsonInt64(cell.first()), new BsonInt64(cell.last())))
                .toList());
    }
}
