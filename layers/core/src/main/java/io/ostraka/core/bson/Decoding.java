package io.ostraka.core.bson;

import io.ostraka.core.thread.RequestLocal;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that decoded BSON takes, and announces each large value to a guard before it is decoded. */
@NullMarked
public final class Decoding {
    /** Smaller documents and arrays are decoded without being measured. */
    private static final int LARGE_BYTES = 64 << 10;

    private static final long VALUE_BYTES = 24;
    private static final long OBJECT_BYTES = 48;
    static final long FIELD_BYTES = 88;
    private static final long DOCUMENT_BYTES = 136;

    private static final RequestLocal<LongConsumer> GUARD = new RequestLocal<>();

    private Decoding() {}

    /**
     * Sets this thread's guard, which receives the heap size of each large value and may throw. Returns the previous one, which the
     * caller restores in a finally block.
     */
    public static @Nullable LongConsumer swapGuard(@Nullable LongConsumer guard) {
        return GUARD.swap(guard);
    }

    /** Runs work on this thread with a guard. */
    public static <T> T guarded(LongConsumer guard, Supplier<T> work) {
        return GUARD.with(guard, work);
    }

    /** Announces values early, or many small ones together. Returns {@code heapBytes}. */
    public static long announce(long heapBytes) {
        LongConsumer guard = heapBytes > LARGE_BYTES ? GUARD.get() : null;
        if (guard != null) {
            guard.accept(heapBytes);
        }
        return heapBytes;
    }

    static void before(byte[] bytes, int offset, boolean array) {
        LongConsumer guard = Bytes.getInt(bytes, offset) > LARGE_BYTES ? GUARD.get() : null;
        if (guard != null) {
            guard.accept(heapBytes(RawDocument.at(bytes, offset), array));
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
