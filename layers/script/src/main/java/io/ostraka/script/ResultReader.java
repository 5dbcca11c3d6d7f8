package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.script.RuntimeExports.Export;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonUndefined;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Converts JavaScript values to BSON. Getters and proxies run meanwhile. A small value that refers to the same parts many times can
 * expand without bound, so everything that one reader returns is charged and limited together.
 */
@NullMarked
final class ResultReader implements AutoCloseable {
    /** The size of the largest document, with the room that MongoDB adds to it. */
    private static final int MAX_RESULT_BYTES = (16 << 20) + (16 << 10);

    /** The limit of the estimated size: the bytes of each text, and {@link #BYTES_PER_VALUE}. */
    private static final int MAX_ESTIMATED_BYTES = 32 << 20;

    /** The limit of all open readers of a call: the emitted values, and the argument of a global function. */
    private static final int MAX_CALL_BYTES = 2 * MAX_ESTIMATED_BYTES;

    private static final int BYTES_PER_VALUE = 8;
    private static final int MAX_DEPTH = 150;
    private static final int TOO_DEEP = 17279;

    /** This many levels take a small part of {@link StackHeadroom}. */
    private static final int LEVELS_PER_STACK_CHECK = 8;

    private final QuickJs js;
    private final ArgumentWriter arguments;
    private final ResultMemory memory;
    private final Supplier<CommandException> tooLarge;
    private long values;
    private long bytes;

    ResultReader(QuickJs js, ArgumentWriter arguments, ResultMemory memory) {
        this(
                js,
                arguments,
                memory,
                () -> BSON_OBJECT_TOO_LARGE.because(
                        "A script returned a value that exceeds the limit of %d bytes", MAX_RESULT_BYTES));
    }

    ResultReader(QuickJs js, ArgumentWriter arguments, ResultMemory memory, Supplier<CommandException> tooLarge) {
        this.js = js;
        this.arguments = arguments;
        this.memory = memory;
        this.tooLarge = tooLarge;
    }

    /** Reads a function's result. As in MongoDB, {@code undefined} is null. */
    BsonValue readResult(long value) {
        BsonValue result = value == JsValues.UNDEFINED ? BsonNull.VALUE : read(value, 0);
        int size = RawCursor.of(result).valueSize();
        if (size > MAX_RESULT_BYTES) {
            throw BSON_OBJECT_TOO_LARGE.because(
                    "A script returned %d bytes, but the limit is %d bytes", size, MAX_RESULT_BYTES);
        }
        return result;
    }

    /** Reads a value that lies {@code depth} levels inside a result. As in MongoDB, a new object at level 0 starts with its {@code _id}. */
    BsonValue read(long value, int depth) {
        count(1, BYTES_PER_VALUE);
        return switch (JsValues.type(value)) {
            case NUMBER -> new BsonDouble(JsValues.number(value));
            case STRING -> new BsonString(readText(value));
            case BOOLEAN -> BsonBoolean.valueOf(JsValues.isTrue(value));
            case NULL -> BsonNull.VALUE;
            case UNDEFINED -> new BsonUndefined();
            case OBJECT -> object(value, depth);
            case OTHER -> special(value, depth);
        };
    }

    /** Reads any value as a string. */
    String readText(long value) {
        long string = js.toFlatString(value);
        int length = js.length(string);
        count(0, length);
        String text = js.text(string, length);
        count(0, extraUtf8Bytes(text));
        return text;
    }

    /** Estimates by how much the size of a text exceeds its length. */
    private static int extraUtf8Bytes(String text) {
        int extra = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            extra += c < 0x80 ? 0 : c < 0x800 ? 1 : 2;
        }
        return extra;
    }

    private BsonValue object(long object, int depth) {
        return switch (js.classId(object)) {
            case PinnedBuild.CLASS_ARRAY -> array(object, depth);
            // An invalid date is NaN, which becomes 0.
            case PinnedBuild.CLASS_DATE -> new BsonDateTime((long) js.dateMillis(object));
            case PinnedBuild.CLASS_OBJECT ->
                js.has(object, js.exported(Export.ENCODE_SYMBOL)) ? special(object, depth) : document(object, depth);
            default -> special(object, depth);
        };
    }

    private BsonValue special(long value, int depth) {
        long encoded = js.call(Export.ENCODE_SPECIAL, value);
        if (JsValues.type(encoded) != JsValues.Type.BOOLEAN) {
            return TokenReader.read(readText(encoded));
        }
        return JsValues.isTrue(encoded) ? array(value, depth) : document(value, depth);
    }

    private BsonDocument document(long object, int depth) {
        checkDepth(depth);
        BsonDocument fields = new BsonDocument();
        long keys = js.keys(object);
        long count = length(keys);
        int mark = js.mark();
        for (int i = 0; i < count; i++) {
            long key = js.get(keys, JsValues.of(i));
            fields.put(TokenReader.checkName(readText(key)), read(js.get(object, key), depth + 1));
            js.release(mark);
        }
        RawDocument original = arguments.original(object);
        if (original != null) {
            BsonDocument restored = OriginalTypes.restore(fields, original, this::count);
            return depth == 0 && OriginalTypes.isUnchanged(restored, original) ? original.toBson() : restored;
        }
        if (depth > 0 || !fields.containsKey("_id")) {
            return fields;
        }
        BsonDocument idFirst = new BsonDocument("_id", fields.get("_id"));
        idFirst.putAll(fields);
        return idFirst;
    }

    /** Omits holes. */
    private BsonArray array(long array, int depth) {
        checkDepth(depth);
        BsonArray elements = new BsonArray();
        long count = length(array);
        int mark = js.mark();
        for (long i = 0; i < count; i++) {
            long index = JsValues.of((double) i);
            long element = js.get(array, index);
            if (element != JsValues.UNDEFINED || js.has(array, index)) {
                elements.add(read(element, depth + 1));
            }
            js.release(mark);
        }
        return elements;
    }

    /** A proxy can return any value as its length. */
    private long length(long array) {
        long length = js.get(array, js.exported(Export.LENGTH_KEY));
        return JsValues.type(length) == JsValues.Type.NUMBER ? (long) JsValues.number(length) : 0;
    }

    private void checkDepth(int depth) {
        if (depth >= MAX_DEPTH) {
            throw js.error(
                    TOO_DEEP,
                    "A script returned a value that is nested more than " + MAX_DEPTH + " levels deep, or has a cycle");
        }
        if ((depth + 1) % LEVELS_PER_STACK_CHECK == 0) {
            StackHeadroom.require();
        }
    }

    private void count(int moreValues, int moreBytes) {
        if (bytes + moreBytes > MAX_ESTIMATED_BYTES || memory.bytes() + moreBytes > MAX_CALL_BYTES) {
            throw tooLarge.get();
        }
        values += moreValues;
        bytes += moreBytes;
        memory.add(moreValues, moreBytes);
    }

    /** Stops counting the values that were read, which the caller no longer holds. */
    @Override
    public void close() {
        memory.remove(values, bytes);
    }
}
