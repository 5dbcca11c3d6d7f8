package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.array;
import static io.ostraka.acceptance.combination.Json.json;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Draws filters on change events, mostly on the collection's shard key. Each has a predicate that uses no server code. */
@NullMarked
final class EventFilters {
    record Filter(BsonDocument match, Predicate<BsonDocument> selects) {
        Filter and(Filter other) {
            return new Filter(json("{$and: [%s, %s]}", match, other.match), selects.and(other.selects));
        }

        Filter or(Filter other) {
            return new Filter(json("{$or: [%s, %s]}", match, other.match), selects.or(other.selects));
        }

        Filter negate() {
            return new Filter(json("{$nor: [%s]}", match), selects.negate());
        }
    }

    private static final List<String> FIELDS = List.of("k", "k", "k", "_id", "g", "n", "nested.x", "tags", "optional");
    private static final List<String> TYPES = List.of("insert", "update", "replace", "delete", "drop", "invalidate");
    private static final Map<String, IntPredicate> COMPARISONS = Map.of(
            "$eq", order -> order == 0,
            "$gt", order -> order > 0,
            "$gte", order -> order >= 0,
            "$lt", order -> order < 0,
            "$lte", order -> order <= 0);

    private final Turn turn;
    private final Random random;
    private final List<String> parts;
    private final Comparator<String> collation;

    /** {@code parts} are the fields of an event that hold a document's fields. */
    EventFilters(Turn turn, List<String> parts, Comparator<String> collation) {
        this.turn = turn;
        this.parts = parts;
        this.collation = collation;
        random = turn.random();
    }

    Filter any() {
        return switch (random.nextInt(12)) {
            case 0 -> positive().or(type());
            case 1 -> positive().or(positive());
            case 2 -> positive().and(random.nextBoolean() ? positive() : type());
            case 3 -> negative();
            case 4 ->
                random.nextBoolean() ? positive().and(negative()) : positive().or(negative());
            case 5 -> wholeKey();
            case 6 -> tenant().or(type());
            default -> positive();
        };
    }

    private Filter positive() {
        String field = field();
        String path = turn.pick(parts) + "." + field;
        return switch (random.nextInt(6)) {
            case 0 -> in(path, List.of(value(field), value(field)));
            case 1 -> compare(path, turn.pick(List.of("$gt", "$gte", "$lt", "$lte")), value(field));
            case 2 -> between(path, value(field), value(field));
            default -> equal(path, value(field));
        };
    }

    /** Draws a filter that also selects events without the field. */
    private Filter negative() {
        String field = field();
        String path = turn.pick(parts) + "." + field;
        BsonValue value = value(field);
        Predicate<BsonDocument> differs = equal(path, value).selects().negate();
        return switch (random.nextInt(6)) {
            case 0 -> new Filter(json("{'%s': {$ne: %s}}", path, value), differs);
            case 1 -> new Filter(json("{'%s': {$nin: [%s]}}", path, value), differs);
            case 2 -> new Filter(json("{'%s': {$not: {$eq: %s}}}", path, value), differs);
            case 3 -> positive().negate();
            case 4 -> in(path, List.of(value, BsonNull.VALUE));
            default -> equal(path, BsonNull.VALUE);
        };
    }

    /** Selects one value in any part of the event. */
    private Filter tenant() {
        String field = field();
        BsonValue value = value(field);
        return parts.stream()
                .distinct()
                .map(part -> equal(part + "." + field, value))
                .reduce(Filter::or)
                .orElseThrow();
    }

    private Filter wholeKey() {
        BsonDocument document = sample();
        return keyFields().stream()
                .map(field -> equal(
                        turn.pick(parts) + "." + field, at(document, field).orElse(BsonNull.VALUE)))
                .reduce(Filter::and)
                .orElseThrow();
    }

    private Filter type() {
        String type = turn.pick(TYPES);
        return new Filter(
                json("{operationType: '%s'}", type),
                event -> event.getString("operationType").getValue().equals(type));
    }

    private List<String> keyFields() {
        return turn.collection().shardKey.map(key -> List.copyOf(key.keySet())).orElse(List.of("k"));
    }

    private String field() {
        return random.nextInt(3) > 0 ? keyFields().getFirst() : turn.pick(FIELDS);
    }

    private BsonDocument sample() {
        return turn.collection().sample(random).orElseGet(() -> Documents.draw(1, turn.model(), random));
    }

    /** Draws a value that the field has, sometimes as a number of another type. */
    private BsonValue value(String field) {
        BsonValue value = at(sample(), field)
                .filter(found -> !found.isNull() && !found.isArray())
                .orElseGet(() -> new BsonInt32(random.nextInt(Documents.DIGITS)));
        return switch (value.isNumber() ? random.nextInt(8) : -1) {
            case 0 -> new BsonInt64(value.asNumber().longValue());
            case 1 -> new BsonDouble(value.asNumber().doubleValue());
            default -> value;
        };
    }

    private Filter equal(String path, BsonValue value) {
        return new Filter(
                new BsonDocument(path, value), compare(path, "$eq", value).selects());
    }

    private Filter in(String path, List<BsonValue> values) {
        return new Filter(
                json("{'%s': {$in: %s}}", path, array(values)),
                values.stream()
                        .map(value -> equal(path, value).selects())
                        .reduce(Predicate::or)
                        .orElseThrow());
    }

    private Filter between(String path, BsonValue one, BsonValue other) {
        boolean ascending = order(one, other).orElse(0) <= 0;
        BsonValue min = ascending ? one : other;
        BsonValue max = ascending ? other : one;
        return new Filter(
                json("{'%s': {$gte: %s, $lte: %s}}", path, min, max),
                compare(path, "$gte", min).and(compare(path, "$lte", max)).selects());
    }

    private Filter compare(String path, String operator, BsonValue operand) {
        return new Filter(new BsonDocument(path, new BsonDocument(operator, operand)), event -> {
            BsonValue found = at(event, path).orElse(BsonNull.VALUE);
            return (found instanceof BsonArray elements ? elements.stream() : Stream.of(found))
                    .flatMap(value -> order(value, operand).stream())
                    .anyMatch(COMPARISONS.get(operator)::test);
        });
    }

    /** Compares two values, unless their types differ. */
    private Optional<Integer> order(BsonValue left, BsonValue right) {
        if (left.isNumber() && right.isNumber()) {
            return Optional.of(Double.compare(
                    left.asNumber().doubleValue(), right.asNumber().doubleValue()));
        }
        if (left.getBsonType() != right.getBsonType()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (left.getBsonType()) {
                    case STRING ->
                        collation.compare(
                                left.asString().getValue(), right.asString().getValue());
                    case DATE_TIME -> left.asDateTime().compareTo(right.asDateTime());
                    case NULL -> 0;
                    default -> throw new IllegalArgumentException("Cannot compare " + left + " with " + right);
                });
    }

    static Optional<BsonValue> at(BsonDocument document, String path) {
        String[] names = path.split("\\.", 2);
        Optional<BsonValue> value = Optional.ofNullable(document.get(names[0]));
        return names.length == 1
                ? value
                : value.filter(BsonValue::isDocument).flatMap(inner -> at(inner.asDocument(), names[1]));
    }
}
