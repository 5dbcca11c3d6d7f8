package io.ostraka.query.search;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.value.Values;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Reads the fields of one object of a search definition or stage. Every error is BadValue and names the field. */
@NullMarked
final class SearchOptions {
    private final String owner;
    private final BsonDocument fields;

    SearchOptions(String owner, BsonValue value) {
        if (!value.isDocument()) {
            throw ErrorCode.BAD_VALUE.because("%s must be an object", owner);
        }
        this.owner = owner;
        fields = value.asDocument();
    }

    SearchOptions only(String[] supported, String... more) {
        return only(Stream.concat(Stream.of(supported), Stream.of(more)).toArray(String[]::new));
    }

    /** Rejects all other fields. */
    SearchOptions only(String... supported) {
        for (String name : fields.keySet()) {
            if (!Arrays.asList(supported).contains(name)) {
                throw ErrorCode.BAD_VALUE.because(
                        "%s does not support '%s'. It supports: %s", owner, name, String.join(", ", supported));
            }
        }
        return this;
    }

    SearchOptions without(String name) {
        BsonDocument others = new BsonDocument();
        others.putAll(fields);
        others.remove(name);
        return new SearchOptions(owner, others);
    }

    boolean isSameAs(SearchOptions other) {
        return fields.equals(other.fields);
    }

    Set<String> names() {
        return fields.keySet();
    }

    /** Whether a field is present and not null. Some clients send null for the options that they do not use. */
    boolean has(String name) {
        return !fields.get(name, BsonNull.VALUE).isNull();
    }

    BsonValue value(String name) {
        BsonValue value = fields.get(name);
        if (value == null) {
            throw invalid(name, "is required");
        }
        return value;
    }

    SearchOptions object(String name) {
        return new SearchOptions(owner + "." + name, value(name));
    }

    Optional<SearchOptions> optional(String name) {
        return has(name) ? Optional.of(object(name)) : Optional.empty();
    }

    /** Returns the elements of an array, or a single value as a list. */
    List<BsonValue> values(String name) {
        return value(name) instanceof BsonArray array ? array : List.of(value(name));
    }

    List<SearchOptions> objects(String name) {
        return has(name)
                ? values(name).stream()
                        .map(each -> new SearchOptions(owner + "." + name, each))
                        .toList()
                : List.of();
    }

    String string(String name) {
        return asString(name, value(name));
    }

    String asString(String name, BsonValue value) {
        if (!value.isString()) {
            throw invalid(name, "must be a string");
        }
        return value.asString().getValue();
    }

    String choice(String name, String otherwise, Collection<String> supported) {
        return has(name) ? choice(name, supported) : otherwise;
    }

    String choice(String name, Collection<String> supported) {
        String chosen = string(name);
        if (!supported.contains(chosen)) {
            throw invalid(name, "does not support '" + chosen + "'. It supports: " + String.join(", ", supported));
        }
        return chosen;
    }

    boolean flag(String name) {
        if (has(name) && !value(name).isBoolean()) {
            throw invalid(name, "must be a boolean");
        }
        return BsonBoolean.TRUE.equals(fields.get(name));
    }

    /** Accepts an option that is not implemented, if it is turned off. */
    void requireOff(String name) {
        requireDefault(name, BsonBoolean.FALSE);
    }

    /** Accepts an option that is not implemented, if it states its default. */
    void requireDefault(String name, BsonValue standard) {
        if (has(name) && !value(name).equals(standard)) {
            throw invalid(name, "is not supported, except as " + Values.show(standard));
        }
    }

    int integer(String name, int min, int max, int otherwise) {
        return has(name) ? integer(name, min, max) : otherwise;
    }

    int integer(String name, int min, int max) {
        double number = numberOrNaN(name);
        if (number < min || number > max || number != Math.rint(number)) {
            throw invalid(name, "must be an integer from " + min + " to " + max);
        }
        return (int) number;
    }

    double weight(String name) {
        double number = numberOrNaN(name);
        if (number < 0 || !Float.isFinite((float) number)) {
            throw invalid(name, "must be a finite number of at least 0");
        }
        return Math.abs(number);
    }

    private double numberOrNaN(String name) {
        return Values.isNumber(value(name)) ? Values.toDouble(value(name)) : Double.NaN;
    }

    CommandException invalid(String name, String problem) {
        return ErrorCode.BAD_VALUE.because("%s.%s %s", owner, name, problem);
    }
}
