package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.ARRAY_TO_OBJECT_INVALID;
import static io.ostraka.core.error.ErrorCode.BINARY_SIZE_INVALID;
import static io.ostraka.core.error.ErrorCode.BSON_SIZE_NEEDS_OBJECT;
import static io.ostraka.core.error.ErrorCode.GET_FIELD_INVALID;
import static io.ostraka.core.error.ErrorCode.MERGE_OBJECTS_NEEDS_OBJECT;
import static io.ostraka.core.error.ErrorCode.OBJECT_TO_ARRAY_NEEDS_OBJECT;
import static io.ostraka.core.error.ErrorCode.PAIRS_BEGAN_AS_ARRAYS;
import static io.ostraka.core.error.ErrorCode.PAIRS_BEGAN_AS_OBJECTS;
import static io.ostraka.core.error.ErrorCode.PAIR_KEY_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.PAIR_LENGTH;
import static io.ostraka.core.error.ErrorCode.PAIR_OBJECT_FIELDS;
import static io.ostraka.core.error.ErrorCode.PAIR_OBJECT_KEY_NOT_STRING;
import static io.ostraka.core.error.ErrorCode.PAIR_OBJECT_LENGTH;
import static io.ostraka.core.error.ErrorCode.PAIR_OF_ANOTHER_TYPE;
import static io.ostraka.core.error.ErrorCode.SET_FIELD_INPUT_NOT_OBJECT;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.HashedValue;
import io.ostraka.query.value.Values;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Functions of documents, and of values as they are stored. */
final class ObjectFunctions {
    static final List<Function> ALL = List.of(
            Function.unary("$arrayToObject", ObjectFunctions::toObject),
            Function.unary("$binarySize", ObjectFunctions::binarySize),
            Function.unary("$bsonSize", ObjectFunctions::bsonSize),
            Function.of("$mergeObjects", 0, Integer.MAX_VALUE, (arguments, _) -> merge(operands(arguments))),
            Function.unary("$objectToArray", ObjectFunctions::toArray),
            Function.unary(
                    "$toHashedIndexKey",
                    value -> new BsonInt64(Values.isMissing(value) ? HashedValue.MISSING : HashedValue.of(value))));

    private ObjectFunctions() {}

    static BsonValue getField(BsonValue field, BsonValue input) {
        if (!field.isString()) {
            throw GET_FIELD_INVALID.because(
                    "$getField requires 'field' to evaluate to type String, but got %s", Values.typeName(field));
        }
        if (Values.isNullish(input)) {
            return input;
        }
        BsonValue value =
                input.isDocument() ? input.asDocument().get(field.asString().getValue()) : null;
        return value == null ? Values.MISSING : value;
    }

    /** The input with another value of a field, or without the field where there is no value. */
    static BsonValue setField(String operator, BsonValue[] arguments) {
        if (arguments[0].asString().getValue().indexOf('\0') >= 0) {
            throw location(9534700, "%s: 'field' cannot contain an embedded null byte", operator);
        }
        if (Values.isNullish(arguments[1])) {
            return BsonNull.VALUE;
        }
        if (!arguments[1].isDocument()) {
            throw SET_FIELD_INPUT_NOT_OBJECT.because(
                    "%s requires 'input' to evaluate to type Object, but got %s",
                    operator, Values.typeName(arguments[1]));
        }
        BsonDocument changed = new BsonDocument();
        changed.putAll(arguments[1].asDocument());
        if (Values.isMissing(arguments[2])) {
            changed.remove(arguments[0].asString().getValue());
        } else {
            changed.put(arguments[0].asString().getValue(), arguments[2]);
        }
        return changed;
    }

    private static BsonValue toArray(BsonValue value) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        if (!value.isDocument()) {
            throw OBJECT_TO_ARRAY_NEEDS_OBJECT.because(
                    "$objectToArray requires a document input, found: %s", Values.typeName(value));
        }
        BsonArray pairs = new BsonArray();
        value.asDocument()
                .forEach((name, each) -> pairs.add(new BsonDocument("k", new BsonString(name)).append("v", each)));
        return pairs;
    }

    private static BsonValue toObject(BsonValue value) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        if (!value.isArray()) {
            throw ARRAY_TO_OBJECT_INVALID.because(
                    "$arrayToObject requires an array input, found: %s", Values.typeName(value));
        }
        BsonDocument object = new BsonDocument();
        BsonArray pairs = value.asArray();
        boolean inArrays = !pairs.isEmpty() && pairs.getFirst().isArray();
        for (BsonValue pair : pairs) {
            BsonArray parts = inArrays ? pairOfArray(pair) : pairOfObject(pair, object.isEmpty());
            String name = parts.getFirst().asString().getValue();
            if (name.indexOf('\0') >= 0) {
                throw location(inArrays ? 4940400 : 4940401, "$arrayToObject: a field's name cannot hold a null byte");
            }
            object.put(name, parts.getLast());
        }
        return object;
    }

    private static BsonArray pairOfArray(BsonValue pair) {
        if (!pair.isArray()) {
            throw PAIRS_BEGAN_AS_ARRAYS.because(
                    "$arrayToObject requires all pairs in one form. The first was an array, now found: %s",
                    Values.typeName(pair));
        }
        BsonArray parts = pair.asArray();
        if (parts.size() != 2) {
            throw PAIR_LENGTH.because(
                    "$arrayToObject requires arrays of a name and a value, found: %s", Values.show(pair));
        }
        if (!parts.getFirst().isString()) {
            throw PAIR_KEY_NOT_STRING.because(
                    "$arrayToObject requires names to be strings, found: %s", Values.show(pair));
        }
        return parts;
    }

    private static BsonArray pairOfObject(BsonValue pair, boolean first) {
        if (!pair.isDocument()) {
            throw (!first ? PAIRS_BEGAN_AS_OBJECTS : PAIR_OF_ANOTHER_TYPE)
                    .because(
                            "$arrayToObject requires pairs all like [name, value] or all like {k: name, v: value}, found: %s",
                            Values.show(pair));
        }
        BsonDocument parts = pair.asDocument();
        if (parts.size() != 2) {
            throw PAIR_OBJECT_LENGTH.because(
                    "$arrayToObject requires the fields 'k' and 'v', found: %s", Values.show(pair));
        }
        if (!parts.containsKey("k") || !parts.containsKey("v")) {
            throw PAIR_OBJECT_FIELDS.because(
                    "$arrayToObject requires the fields 'k' and 'v', found: %s", Values.show(pair));
        }
        if (!parts.get("k").isString()) {
            throw PAIR_OBJECT_KEY_NOT_STRING.because(
                    "$arrayToObject requires 'k' to be a string, found: %s", Values.show(pair));
        }
        return new BsonArray(List.of(parts.get("k"), parts.get("v")));
    }

    /** A single array stands for its elements. */
    private static List<BsonValue> operands(BsonValue[] arguments) {
        return arguments.length == 1 && arguments[0].isArray()
                ? arguments[0].asArray().getValues()
                : List.of(arguments);
    }

    private static BsonValue merge(List<BsonValue> operands) {
        BsonDocument merged = new BsonDocument();
        for (BsonValue value : operands) {
            if (Values.isNullish(value)) {
                continue;
            }
            if (!value.isDocument()) {
                throw MERGE_OBJECTS_NEEDS_OBJECT.because(
                        "$mergeObjects requires object inputs, but input %s is of type %s",
                        Values.show(value), Values.typeName(value));
            }
            merged.putAll(value.asDocument());
        }
        return merged;
    }

    private static BsonValue binarySize(BsonValue value) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        if (value.isString()) {
            return new BsonInt32(value.asString().getValue().getBytes(StandardCharsets.UTF_8).length);
        }
        if (!value.isBinary()) {
            throw BINARY_SIZE_INVALID.because(
                    "$binarySize requires a string or BinData argument, found: %s", Values.typeName(value));
        }
        return new BsonInt32(value.asBinary().getData().length);
    }

    private static BsonValue bsonSize(BsonValue value) {
        if (Values.isNullish(value)) {
            return BsonNull.VALUE;
        }
        if (!value.isDocument()) {
            throw BSON_SIZE_NEEDS_OBJECT.because(
                    "$bsonSize requires a document input, found: %s", Values.typeName(value));
        }
        return new BsonInt32(
                (value instanceof EncodedValue view ? view.raw() : RawDocument.of(value.asDocument())).size());
    }
}
