package io.ostraka.query.regex;

import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import org.jspecify.annotations.NullMarked;

/** Charges the memory of one compilation or search to the current request. Not thread-safe. */
@NullMarked
final class RegexMemory implements AutoCloseable {
    static final long STEP_BYTES = 256 << 10;

    private final Runnable checkpoint;
    private final MemoryAccount account = MemoryAccount.current();
    private long bytes;
    private long reserved;

    RegexMemory(Runnable checkpoint) {
        this.checkpoint = checkpoint;
    }

    long bytes() {
        return bytes;
    }

    void add(long more) {
        bytes += more;
        if (bytes >= reserved + STEP_BYTES && account.isCharged()) {
            checkpoint.run();
            account.add(MemoryUse.OPERATORS, bytes - reserved);
            reserved = bytes;
        }
    }

    CodePoints add(CodePoints set) {
        add(set.heapBytes());
        return set;
    }

    @Override
    public void close() {
        if (reserved > 0) {
            account.add(MemoryUse.OPERATORS, -reserved);
            reserved = 0;
        }
    }
}
