package io.ostraka.script;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Map;
import java.util.function.BiConsumer;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonJavaScript;
import org.bson.BsonJavaScriptWithScope;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Gives a document that a script has returned the field order and the BSON types with which it was passed in. */
@NullMarked
final class OriginalTypes {
    /** The range of a JavaScript date. */
    private static final long MAX_DATE_MILLIS = 8_640_000_000_000_000L;

    private OriginalTypes() {}

    /**
     * Keeps the order of the original's fields and, as in MongoDB, their types. Takes ownership of {@code returned}. {@code charge}
     * gets the number of values and the size of each code with a scope, which the script did not see.
     */
    static BsonDocument restore(BsonDocument returned, RawDocument original, BiConsumer<Integer, Integer> charge) {
        BsonDocument restored = new BsonDocument();
        for (RawCursor field = original.cursor(); field.next(); ) {
            BsonValue value = returned.remove(field.name());
            if (value != null) {
                if (field.type() == BsonType.JAVASCRIPT_WITH_SCOPE) {
                    charge.accept(
                            countValues(field.value().asJavaScriptWithScope().getScope()), field.valueSize());
                }
                restored.put(field.name(), withType(value, field));
            }
        }
        restored.putAll(returned);
        return restored;
    }

    /** A document counts twice, because its map takes as much heap as a value. */
    private static int countValues(BsonValue value) {
        return switch (value) {
            case BsonDocument document ->
                2
                        + document.values().stream()
                                .mapToInt(OriginalTypes::countValues)
                                .sum();
            case BsonArray array ->
                1 + array.stream().mapToInt(OriginalTypes::countValues).sum();
            case BsonJavaScriptWithScope code -> 1 + countValues(code.getScope());
            default -> 1;
        };
    }

    /** An int stays one if it can. A type that JavaScript lacks returns if the value is unchanged. */
    private static BsonValue withType(BsonValue value, RawCursor original) {
        return switch (original.type()) {
            case INT32 -> asInt(value);
            case SYMBOL, DATE_TIME, JAVASCRIPT_WITH_SCOPE, DB_POINTER ->
                value.equals(asReturned(original.value())) ? original.value() : value;
            default -> value;
        };
    }

    private static BsonValue asInt(BsonValue value) {
        return value instanceof BsonDouble number && number.equals(new BsonDouble(number.intValue()))
                ? new BsonInt32(number.intValue())
                : value;
    }

    /** Whether a script has returned a document as it got it. */
    static boolean isUnchanged(BsonDocument returned, RawDocument original) {
        RawCursor field = original.cursor();
        for (Map.Entry<String, BsonValue> each : returned.entrySet()) {
            if (!field.next() || !field.name().equals(each.getKey()) || !isUnchanged(each.getValue(), field)) {
                return false;
            }
        }
        return !field.next();
    }

    private static boolean isUnchanged(BsonValue value, RawCursor original) {
        if (original.isDocument()) {
            return value.isDocument() && isUnchanged(value.asDocument(), original.document());
        }
        if (!original.isArray() || !value.isArray()) {
            return value.equals(original.value()) || value.equals(asReturned(original.value()));
        }
        RawCursor element = original.document().cursor();
        for (BsonValue each : value.asArray()) {
            if (!element.next() || !isUnchanged(each, element)) {
                return false;
            }
        }
        return !element.next();
    }

    /** Returns what becomes of a value that a script returns as it got it. */
    private static BsonValue asReturned(BsonValue value) {
        return switch (value.getBsonType()) {
            case INT32 -> new BsonDouble(value.asInt32().getValue());
            case SYMBOL -> new BsonString(value.asSymbol().getSymbol());
            case DATE_TIME -> isJavaScriptDate(value.asDateTime().getValue()) ? value : new BsonDateTime(0);
            case JAVASCRIPT_WITH_SCOPE ->
                new BsonJavaScript(value.asJavaScriptWithScope().getCode());
            case DB_POINTER ->
                new BsonDocument("ns", new BsonString(value.asDBPointer().getNamespace()))
                        .append("id", new BsonObjectId(value.asDBPointer().getId()));
            default -> value;
        };
    }

    private static boolean isJavaScriptDate(long millis) {
        return millis >= -MAX_DATE_MILLIS && millis <= MAX_DATE_MILLIS;
    }
}
