package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Documents.integer;
import static io.ostraka.acceptance.combination.Json.array;
import static io.ostraka.acceptance.combination.Json.json;

import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;

/** Draws filters on the fields of {@link Documents}. */
record Selections(Model model, CollectionModel collection, Random random) {
    /** Returns a filter that needs no particular index or option. */
    Selection any() {
        List<Supplier<Selection>> all = List.of(
                this::idRange,
                this::ids,
                this::key,
                this::keyRange,
                this::group,
                this::tag,
                this::counter,
                this::days,
                this::expression);
        return all.get(random.nextInt(all.size())).get();
    }

    Selection idRange() {
        int from = collection.sample(random).map(Documents::id).orElse(0) - random.nextInt(20);
        int to = from + random.nextInt(2 + collection.size() / 3);
        return new Selection(
                json("{_id: {$gte: %d, $lt: %d}}", from, to),
                document -> Documents.id(document) >= from && Documents.id(document) < to);
    }

    Selection ids() {
        return oneOf("_id");
    }

    Selection uniqueValues() {
        return oneOf("u");
    }

    /** Selects by the values of a few documents, one of which may have been deleted. */
    private Selection oneOf(String field) {
        List<BsonValue> values = random.ints(4)
                .mapToObj(number -> number % 4 == 0
                        ? Documents.identity(model.earlierId(random))
                        : collection.sample(random).orElse(Documents.identity(0)))
                .map(document -> document.get(field))
                .toList();
        return new Selection(
                json("{%s: {$in: %s}}", field, array(values)), document -> values.contains(document.get(field)));
    }

    Selection key() {
        if (random.nextInt(8) == 0) {
            return new Selection(json("{k: null}"), document -> !document.isNumber("k"));
        }
        int key = random.nextInt(model.scale().keys());
        return new Selection(json("{k: %d}", key), document -> document.isNumber("k") && integer(document, "k") == key);
    }

    Selection keyRange() {
        int from = random.nextInt(model.scale().keys());
        int to = from + random.nextInt(4);
        return new Selection(
                json("{k: {$gte: %d, $lte: %d}}", from, to),
                document -> document.isNumber("k") && integer(document, "k") >= from && integer(document, "k") <= to);
    }

    /** Selects with the expressions that ORMs send, from which routers and planners derive ordinary conditions. */
    private Selection expression() {
        int key = random.nextInt(model.scale().keys());
        int id = collection.sample(random).map(Documents::id).orElse(0);
        Predicate<BsonDocument> hasKey = document -> document.isNumber("k") && integer(document, "k") == key;
        return switch (random.nextInt(3)) {
            case 0 -> new Selection(json("{$expr: {$eq: ['$k', {$add: [%d, 1]}]}}", key - 1), hasKey);
            case 1 ->
                new Selection(
                        json("{$expr: {$or: [{$eq: ['$k', {$literal: %d}]}, {$eq: ['$_id', %d]}]}}", key, id),
                        hasKey.or(document -> Documents.id(document) == id));
            // Unlike the query operator, this $lt also matches null and a missing field.
            default ->
                new Selection(
                        json("{$expr: {$lt: ['$k', %d]}}", key % 3),
                        document -> !document.isNumber("k") || integer(document, "k") < key % 3);
        };
    }

    Selection group() {
        return group(collection.kind() == CollectionKind.COLLATED, new BsonDocument());
    }

    Selection groupIgnoringCase() {
        return group(true, json("{collation: {locale: 'en', strength: 2}}"));
    }

    private Selection group(boolean ignoresCase, BsonDocument options) {
        String group = Documents.group(random);
        return new Selection(
                json("{g: '%s'}", group),
                document -> ignoresCase
                        ? group.equalsIgnoreCase(document.getString("g").getValue())
                        : group.equals(document.getString("g").getValue()),
                options);
    }

    Selection tag() {
        BsonInt32 tag = new BsonInt32(random.nextInt(Documents.TAGS));
        return new Selection(
                new BsonDocument("tags", tag),
                document -> document.getArray("tags").contains(tag));
    }

    Selection counter() {
        int value = random.nextInt(Documents.DIGITS);
        return new Selection(json("{n: %d}", value), document -> integer(document, "n") == value);
    }

    Selection highCounter() {
        int from = 5 + random.nextInt(5);
        return new Selection(json("{n: {$gte: %d}}", from), document -> integer(document, "n") >= from);
    }

    Selection optional() {
        return new Selection(json("{optional: {$exists: true}}"), document -> document.containsKey("optional"));
    }

    Selection nested() {
        int value = random.nextInt(Documents.DIGITS);
        return new Selection(
                json("{'nested.x': %d}", value), document -> integer(document.getDocument("nested"), "x") == value);
    }

    Selection word() {
        String word = Documents.word(random);
        return new Selection(
                json("{$text: {$search: '%s'}}", word),
                document -> document.getString("text").getValue().contains(word));
    }

    Selection days() {
        long from = Documents.dayMillis(model.firstDay() + random.nextInt(Documents.DIGITS));
        long to = from + Documents.DAY_MILLIS;
        return new Selection(
                json("{t: {$gte: %s, $lt: %s}}", new BsonDateTime(from), new BsonDateTime(to)),
                document -> Documents.time(document) >= from && Documents.time(document) < to);
    }

    Selection box() {
        double low = random.nextInt(7) - 0.5;
        return new Selection(
                json("{point: {$geoWithin: {$box: [[%1$s, %1$s], [%2$s, %2$s]]}}}", low, low + 4),
                document -> isInSquare(document.getArray("point"), low));
    }

    Selection polygon() {
        double low = random.nextInt(7) - 0.5;
        String ring = "[[%1$s, %1$s], [%2$s, %1$s], [%2$s, %2$s], [%1$s, %2$s], [%1$s, %1$s]]";
        return new Selection(
                json(
                        "{place: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [" + ring + "]}}}}",
                        low,
                        low + 4),
                document -> isInSquare(document.getDocument("place").getArray("coordinates"), low));
    }

    private static boolean isInSquare(BsonArray point, double low) {
        return point.stream()
                .mapToDouble(coordinate -> coordinate.asNumber().doubleValue())
                .allMatch(coordinate -> coordinate > low && coordinate < low + 4);
    }
}
