package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.memory.MemoryAccount;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Copies values out of RocksDB, reserving memory before a large one is allocated. Thread-safe. */
@NullMarked
final class ValueReader {
    private static final int POOLED_BUFFERS = 64;

    /** A buffer grows to this size, which holds a GridFS chunk. A larger value is read twice, first for its size. */
    private static final int BUFFER_BYTES = 256 << 10;

    /** Keeps the slots of different threads in different cache lines. */
    private static final int SLOT_SPACING = 16;

    private final AtomicReferenceArray<byte @Nullable []> buffers =
            new AtomicReferenceArray<>(POOLED_BUFFERS * SLOT_SPACING);

    /**
     * Reads a value.
     *
     * @param source fills a buffer as far as it fits and returns the value's full size, or a negative number if absent
     */
    byte @Nullable [] read(ToIntFunction<byte[]> source) {

        int slot = (int) (Thread.currentThread().threadId() % POOLED_BUFFERS) * SLOT_SPACING;
        byte[] buffer = buffers.getAndSet(slot, null);
        if (buffer == null) {
            buffer = new byte[MemoryAccount.EXEMPT_BYTES];
        }
        int size = source.applyAsInt(buffer);
        if (size > MemoryAccount.EXEMPT_BYTES) {
            MemoryAccount.current().holdDocument(size);
        }
        byte[] value = size >= 0 && size <= buffer.length ? Arrays.copyOf(buffer, size) : null;
        buffers.setRelease(slot, size > buffer.length && size <= BUFFER_BYTES ? new byte[BUFFER_BYTES] : buffer);
        if (size > buffer.length) {
            value = new byte[size];
            Check.that(source.applyAsInt(value) == size, "a snapshot keeps its values");
        }
        return value;
    }
}
