package io.ostraka.query.value;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_MEMORY_LIMIT;
import static io.ostraka.core.error.ErrorCode.OVERFLOW;

import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.Views;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A running estimate of the size of decoded values, which enforces the limits on size and depth. {@link #bytes}
 * approximates MongoDB's accounting; {@link #heapBytes} adds the overhead of Java objects. Not thread-safe.
 */
@NullMarked
public final class ValueSize {
    /** The limit of one expression result, accumulator or intermediate document. */
    public static final long MAX_BYTES = 100L << 20;

    public static final int MAX_DEPTH = 200;
    public static final int VALUE_BYTES = 16;

    private static final int VALUE_OVERHEAD = 8;
    private static final int OBJECT_OVERHEAD = 48;
    private static final int FIELD_OVERHEAD = 88;
    private static final int DOCUMENT_OVERHEAD = 136;
    private static final int SHARED_FACTOR = 2;

    /** An array that is not modified after it was measured, so measuring it again takes constant time. */
    private static final class MeasuredArray extends BsonArray {
        private final ValueSize size;

        MeasuredArray(int capacity, ValueSize size) {
            super(capacity);
            this.size = size;
        }
    }

    private final String operator;
    private long bytes;
    private long overhead;
    private long shared;
    private int depth;

    /** Creates an empty estimate. Errors name the operator. */
    public ValueSize(String operator) {
        this.operator = operator;
    }

    /** Concatenates arrays. The result remembers its size, which keeps a {@code $reduce} that appends to it cheap. */
    public static BsonArray concatenate(String operator, BsonValue[] arrays) {
        ValueSize size = new ValueSize(operator);
        int length = 0;
        for (BsonValue array : arrays) {
            size.add(array);
            size.overhead += array instanceof EncodedValue view ? view.partsHeapBytes() : 0;
            length += array.asArray().size();
        }
        size.bytes -= (arrays.length - 1L) * VALUE_BYTES;
        size.overhead -= (arrays.length - 1L) * (VALUE_OVERHEAD + OBJECT_OVERHEAD);
        BsonArray all = new MeasuredArray(length, size);
        for (BsonValue array : arrays) {
            all.addAll(array.asArray());
        }
        return all;
    }

    public long bytes() {
        return bytes;
    }

    public long heapBytes() {
        return bytes + overhead;
    }

    public ValueSize add(BsonValue value) {
        count(value, 1, 0);
        return this;
    }

    /** Whether the values consist mostly of large views and strings, so that encoding them would copy much and save little heap. */
    public boolean isMostlyShared() {
        return shared > SHARED_FACTOR * (heapBytes() - shared);
    }

    /** Subtracts a value that was added earlier. */
    public void remove(BsonValue value) {
        count(value, -1, 0);
    }

    public ValueSize clear() {
        bytes = 0;
        overhead = 0;
        shared = 0;
        depth = 0;
        return this;
    }

    /** Adds bytes that count towards the limit, and bytes that only occupy the heap. Both may be negative. */
    public ValueSize grow(long counted, long uncounted) {
        bytes += counted;
        overhead += uncounted;
        if (bytes > MAX_BYTES) {
            throw EXCEEDED_MEMORY_LIMIT.because(
                    "%s would use too much memory and cannot spill to disk. Memory limit: %d bytes",
                    operator, MAX_BYTES);
        }
        return this;
    }

    private void count(BsonValue value, long sign, int level) {
        if (value instanceof MeasuredArray array) {
            descendTo(level + array.size.depth);
            grow(sign * array.size.bytes, sign * array.size.overhead);
            return;
        }
        if (value instanceof EncodedValue view) {
            // A view counts towards the limits about as it would when decoded.
            descendTo(level + view.extent().depth());
            long counted = view.extent().decodedBytes();
            share(sign, view.raw().size());
            grow(sign * counted, sign * (view.raw().size() + Views.OVERHEAD_BYTES - counted));
            return;
        }
        grow(sign * VALUE_BYTES, sign * VALUE_OVERHEAD);
        switch (value.getBsonType()) {
            case INT32, INT64, DOUBLE, DATE_TIME, TIMESTAMP, BOOLEAN, NULL, UNDEFINED -> {}
            case STRING -> countBytes(sign, value.asString().getValue().length());
            case BINARY -> countBytes(sign, value.asBinary().getData().length);
            case OBJECT_ID, DECIMAL128 -> grow(0, sign * OBJECT_OVERHEAD);
            case ARRAY -> {
                descendTo(level + 1);
                grow(0, sign * OBJECT_OVERHEAD);
                for (BsonValue element : value.asArray()) {
                    count(element, sign, level + 1);
                }
            }
            case DOCUMENT -> {
                descendTo(level + 1);
                grow(0, sign * DOCUMENT_OVERHEAD);
                for (Map.Entry<String, BsonValue> field : value.asDocument().entrySet()) {
                    grow(sign * field.getKey().length(), sign * FIELD_OVERHEAD);
                    count(field.getValue(), sign, level + 1);
                }
            }
            default -> grow(sign * RawCursor.of(value).valueSize(), sign * OBJECT_OVERHEAD);
        }
    }

    private void countBytes(long sign, int length) {
        share(sign, length);
        grow(sign * length, sign * OBJECT_OVERHEAD);
    }

    private void share(long sign, int length) {
        shared += length >= Views.LARGE_BYTES ? sign * length : 0;
    }

    private void descendTo(int level) {
        depth = Math.max(depth, level);
        if (level > MAX_DEPTH) {
            throw OVERFLOW.because("%s exceeded the limit of %d levels of nesting", operator, MAX_DEPTH);
        }
    }
}
