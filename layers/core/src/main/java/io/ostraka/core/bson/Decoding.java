package io.ostraka.core.bson;

import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Estimates the heap that decoded BSON takes, and announces each large value to a guard before it is decoded. */
@NullMarked
public final class Decoding {
    /** Smaller documents and arrays are decoded without being measured. */
    private static final int LARGE_BYTES = 64 << 10;

    private static final long VALUE_BYTES = 24;
    private static final long OBJECT_BYTES = 48;
    static final long FIELD_BYTES = 88;
    private static final long DOCUMENT_BYTES = 136;

    private static final ScopedValue<LongConsumer> GUARD = ScopedValue.newInstance();

    private Decoding() {}

    /** Runs work on this thread. The guard receives the heap size of each large value, and may throw. */
    public static <T> T guarded(LongConsumer guard, Supplier<T> work) {
        return ScopedValue.where(GUARD, guard).call(work::get);
    }

    /** Announces values early, or many small ones together. Returns {@code heapBytes}. */
    public static long announce(long heapBytes) {
        if (heapBytes > LARGE_BYTES && GUARD.isBound()) {
            GUARD.get().accept(heapBytes);
        }
        return heapBytes;
    }

    static void before(byte[] bytes, int offset, boolean array) {
        if (Bytes.getInt(bytes, offset) > LARGE_BYTES && GUARD.isBound()) {
            GUARD.get().accept(heapBytes(RawDocument.at(bytes, offset), array));
        }
    }

    /** The heap that a value will occupy once it is decoded. */
    public static long heapBytes(RawCursor value) {
        if (value.isDocument() || value.isArray()) {
            return heapBytes(value.document(), value.isArray());
        }
        return VALUE_BYTES + (value.isNumber() ? 0 : OBJECT_BYTES + value.valueSize());
    }

    /** The heap that a document or array will occupy once it is decoded. */
    public static long heapBytes(RawDocument container, boolean array) {
        long total = VALUE_BYTES + (array ? OBJECT_BYTES : DOCUMENT_BYTES);
        for (RawCursor element = container.cursor(); element.next(); ) {
            total += heapBytes(element) + (array ? 0 : FIELD_BYTES + element.nameLength());
        }
        return total;
    }
}
