package io.ostraka.query.search;

import io.ostraka.query.value.Values;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The area of {@code geoWithin}. */
@NullMarked
public sealed interface SearchArea {
    /** A position on Earth, in degrees. */
    record Point(double longitude, double latitude) {
        /** Returns empty unless the value is a GeoJSON point. */
        public static Optional<Point> of(BsonValue value) {
            return value instanceof BsonDocument point && new BsonString("Point").equals(point.get("type"))
                    ? ofCoordinates(point.get("coordinates", BsonNull.VALUE))
                    : Optional.empty();
        }

        static Optional<Point> ofCoordinates(BsonValue value) {
            return value instanceof BsonArray pair
                            && pair.size() >= 2
                            && pair.stream().allMatch(Values::isNumber)
                    ? Optional.of(new Point(Values.toDouble(pair.get(0)), Values.toDouble(pair.get(1))))
                            .filter(point -> Math.abs(point.longitude) <= 180 && Math.abs(point.latitude) <= 90)
                    : Optional.empty();
        }
    }

    /** Crosses the antimeridian if its left edge is east of its right edge. */
    record Box(Point bottomLeft, Point topRight) implements SearchArea {}

    /** The points within a distance of the center. */
    record Circle(Point center, double radiusMeters) implements SearchArea {}

    /** Each polygon is its outer ring, followed by its holes. */
    record Polygons(List<List<List<Point>>> polygons) implements SearchArea {}
}
