package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/** Geospatial filters on coordinates in general position, so that no point lies on a border and no distances tie. */
final class GeoFamily implements Family {
    @Override
    public int weight() {
        return 60;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String index = shared.word("none 2d 2dsphere");
        List<BsonDocument> documents = IntStream.range(0, 12)
                .mapToObj(id -> Draw.document(
                        "{_id: %s, p: %s}",
                        id,
                        index.equals("2d") || shared.percent(30)
                                ? shared.pick(
                                        point(shared), "{x: " + coordinate(shared) + ", y: " + coordinate(shared) + "}")
                                : geometry(shared)))
                .toList();
        String condition = switch (random.below(9)) {
            case 0 -> random.word("$geoWithin $within") + ": {$box: [" + point(random) + ", " + point(random) + "]}";
            case 1 -> "$geoWithin: {$center: [" + point(random) + ", " + random.between(-1, 40) + "]}";
            case 2 -> "$geoWithin: {$centerSphere: [" + point(random) + ", " + random.word("0 0.2 0.5 0.7 4") + "]}";
            case 3 -> "$geoWithin: {$polygon: " + random.array(2, 5, () -> point(random)) + "}";
            case 4 ->
                "$geoWithin: {$geometry: "
                        + (random.percent(90)
                                ? "{type: 'Polygon', coordinates: " + rings(random) + "}"
                                : geometry(random))
                        + "}";
            case 5, 6 -> "$geoIntersects: {$geometry: " + geometry(random) + "}";
            case 7 ->
                random.word("$near $nearSphere") + ": " + point(random)
                        + random.maybe(60, ", $maxDistance: " + random.word("0.4 25"));
            default ->
                random.word("$near $nearSphere") + ": {$geometry: {type: 'Point', coordinates: " + point(random)
                        + "}, $minDistance: " + random.word("1 1000000") + random.maybe(60, ", $maxDistance: 3000000")
                        + "}";
        };
        Case input = Case.of(
                documents, Draw.document("{find: '@coll', filter: {p: {%s}}, projection: {_id: 1}}", condition));
        input = condition.startsWith("$near") ? input : input.with(Case.Trait.UNORDERED);
        return index.equals("none") ? input : input.withSetup(Conditions.index("{p: '" + index + "'}"));
    }

    private static String geometry(Draw random) {
        return switch (random.below(8)) {
            case 0 ->
                "{type: '" + random.word("LineString MultiPoint") + "', coordinates: "
                        + random.array(2, 3, () -> point(random)) + "}";
            case 1, 2 -> "{type: 'Polygon', coordinates: " + rings(random) + "}";
            case 3 -> "{type: 'MultiPolygon', coordinates: " + random.array(1, 2, () -> rings(random)) + "}";
            case 4 ->
                "{type: 'GeometryCollection', geometries: [{type: 'Point', coordinates: " + point(random)
                        + "}, {type: 'MultiLineString', coordinates: [" + random.array(2, 2, () -> point(random))
                        + "]}]}";
            default -> "{type: 'Point', coordinates: " + point(random) + "}";
        };
    }

    private static String rings(Draw random) {
        String first = point(random);
        return "[[" + first + ", " + random.join(2, random.percent(10) ? 3 : 2, () -> point(random)) + ", " + first
                + "]]";
    }

    private static String point(Draw random) {
        return "[" + coordinate(random) + ", " + coordinate(random) + "]";
    }

    private static double coordinate(Draw random) {
        return random.between(-400_000, 400_000) / 10_000.0;
    }
}
