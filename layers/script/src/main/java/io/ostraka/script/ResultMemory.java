package io.ostraka.script;

import io.ostraka.core.memory.MemoryAccount;
import org.jspecify.annotations.NullMarked;

/**
 * Charges the values that the readers of one call hold together. Readers nest, because a getter can call a global function while its
 * object is being read. Not thread-safe.
 */
@NullMarked
final class ResultMemory {
    private static final int HEAP_BYTES_PER_VALUE = 100;
    private static final int BYTES_PER_CHARGE = 8 << 10;

    private long values;
    private long bytes;
    private long chargedBytes;

    long bytes() {
        return bytes;
    }

    void add(int moreValues, int moreBytes) {
        values += moreValues;
        bytes += moreBytes;
        if (bytes - chargedBytes > BYTES_PER_CHARGE) {
            chargedBytes = bytes;
            MemoryAccount.current().holdDocument((int) bytes);
            MemoryAccount.current().holdDecoded(values * HEAP_BYTES_PER_VALUE);
        }
    }

    void remove(long freedValues, long freedBytes) {
        values -= freedValues;
        bytes -= freedBytes;
        chargedBytes = Math.min(chargedBytes, bytes);
    }
}
