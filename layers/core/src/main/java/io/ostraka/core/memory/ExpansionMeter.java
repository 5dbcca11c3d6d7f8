package io.ostraka.core.memory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Cancellation;
import org.jspecify.annotations.NullMarked;

/**
 * Charges the current request for a structure while it grows to many times the size of its input, and checks for
 * interruption. Background work has no request, but gets the same upper limit. Not thread-safe.
 */
@NullMarked
public final class ExpansionMeter {
    private static final long STEP_BYTES = 1 << 20;
    private static final long MAX_BYTES = MemoryPool.HEAP.maxQueryBytes();

    private long bytes;
    private long chargedBytes;

    /** Counts more heap. Throws ExceededMemoryLimit if the total does not fit. */
    public void add(long more) {
        bytes += more;
        if (bytes - chargedBytes > STEP_BYTES) {
            if (bytes > MAX_BYTES) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "A geometry, a collation key or the index keys of one document need more than %d bytes of memory. Split the value, or give the server a larger heap.",
                        MAX_BYTES);
            }
            Cancellation.check();
            MemoryAccount.current().holdExpansion(bytes);
            chargedBytes = bytes;
        }
    }
}
