package io.ostraka.lab.model;

import java.util.Set;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Recognizes the placeholders that {@code redactClientLogData}, {@code $queryStats} and log scrubbers put in place of values. */
@NullMarked
public final class Redaction {
    private static final Pattern PLACEHOLDER = Pattern.compile(
            "(?i)###+|\\*\\*\\*+|xxx+|[<\\[]?redacted[>\\]]?|\\?(string|number|date|objectId|binData|bool)?");
    private static final Set<String> RANGES = Set.of("$gt", "$gte", "$lt", "$lte");

    private Redaction() {}

    public static boolean isPlaceholder(BsonValue value) {
        return value instanceof BsonString text
                && PLACEHOLDER.matcher(text.getValue()).matches();
    }

    public static boolean hasPlaceholder(BsonValue value) {
        return switch (value) {
            case BsonDocument document -> document.values().stream().anyMatch(Redaction::hasPlaceholder);
            case BsonArray array -> array.stream().anyMatch(Redaction::hasPlaceholder);
            default -> isPlaceholder(value);
        };
    }

    /** Makes a redacted statement valid. A range of unknown width becomes a condition that no key can target. */
    public static BsonDocument repair(BsonDocument statement) {
        BsonDocument repaired = new BsonDocument();
        statement.forEach((name, value) -> {
            if (RANGES.contains(name) && isPlaceholder(value)) {
                repaired.put("$ne", value);
            } else if (name.matches("\\$?sort") && value instanceof BsonDocument sort) {
                BsonDocument ascending = sort.clone();
                ascending.replaceAll((_, direction) -> isPlaceholder(direction) ? new BsonInt32(1) : direction);
                repaired.put(name, ascending);
            } else if (!(name.equals("collation") && hasPlaceholder(value))) {
                repaired.put(name, repairValue(value));
            }
        });
        return repaired;
    }

    private static BsonValue repairValue(BsonValue value) {
        return switch (value) {
            case BsonDocument document -> repair(document);
            case BsonArray array ->
                new BsonArray(array.stream().map(Redaction::repairValue).toList());
            default -> value;
        };
    }
}
