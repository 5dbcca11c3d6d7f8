package io.ostraka.query.search;

import io.ostraka.core.error.CommandException;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Parses the points and areas of {@code geoWithin} and {@code near}. */
@NullMarked
final class AreaOptions {
    private static final int MAX_VERTICES = 10_000;

    private AreaOptions() {}

    static SearchArea area(SearchOptions options) {
        if (Stream.of("box", "circle", "geometry").filter(options::has).count() != 1) {
            throw options.invalid("box", "or circle or geometry is required, and only one of them");
        }
        if (options.has("box")) {
            SearchOptions box = options.object("box").only("bottomLeft", "topRight");
            SearchArea.Box parsed = new SearchArea.Box(point(box, "bottomLeft"), point(box, "topRight"));
            if (parsed.bottomLeft().latitude() > parsed.topRight().latitude()) {
                throw box.invalid("bottomLeft", "must not be north of topRight");
            }
            return parsed;
        }
        if (options.has("circle")) {
            SearchOptions circle = options.object("circle").only("center", "radius");
            return new SearchArea.Circle(point(circle, "center"), circle.weight("radius"));
        }
        return polygons(options.object("geometry").only("type", "coordinates"));
    }

    static SearchArea.Point point(SearchOptions options, String name) {
        return SearchArea.Point.of(options.value(name))
                .orElseThrow(
                        () -> options.invalid(name, "must be a GeoJSON point with a valid longitude and latitude"));
    }

    private static SearchArea polygons(SearchOptions geometry) {
        BsonValue coordinates = geometry.value("coordinates");
        boolean several =
                geometry.choice("type", List.of("Polygon", "MultiPolygon")).equals("MultiPolygon");
        List<List<List<SearchArea.Point>>> polygons = (several
                        ? elements(geometry, coordinates)
                        : Stream.of(coordinates))
                .map(polygon -> elements(geometry, polygon)
                        .map(ring -> ring(geometry, ring))
                        .toList())
                .toList();
        if (polygons.stream().flatMap(List::stream).mapToInt(List::size).sum() > MAX_VERTICES) {
            throw geometry.invalid("coordinates", "can have at most " + MAX_VERTICES + " positions");
        }
        return new SearchArea.Polygons(polygons);
    }

    private static List<SearchArea.Point> ring(SearchOptions geometry, BsonValue positions) {
        List<SearchArea.Point> ring = elements(geometry, positions)
                .map(position -> SearchArea.Point.ofCoordinates(position).orElseThrow(() -> malformed(geometry)))
                .toList();
        if (ring.size() < 4 || !ring.getFirst().equals(ring.getLast())) {
            throw malformed(geometry);
        }
        return ring;
    }

    private static Stream<BsonValue> elements(SearchOptions geometry, BsonValue value) {
        if (value instanceof BsonArray array && !array.isEmpty()) {
            return array.stream();
        }
        throw malformed(geometry);
    }

    private static CommandException malformed(SearchOptions geometry) {
        return geometry.invalid("coordinates", "must hold closed rings of at least four valid positions");
    }
}
