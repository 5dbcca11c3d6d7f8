package io.ostraka.core.memory;

import io.ostraka.core.bson.RawDocument;
import org.jspecify.annotations.NullMarked;

/** Charges the current request for the rows of a listing while it collects them. Not thread-safe. */
@NullMarked
public final class ListingMemory implements AutoCloseable {
    private static final long ROW_OVERHEAD_BYTES = 64;

    private final MemoryAccount memory = MemoryAccount.current();
    private long bytes;

    /** Counts a row and returns it. Throws ExceededMemoryLimit if it does not fit. */
    public RawDocument hold(RawDocument row) {
        long more = row.size() + ROW_OVERHEAD_BYTES;
        memory.add(MemoryUse.OPERATORS, more);
        bytes += more;
        return row;
    }

    @Override
    public void close() {
        memory.add(MemoryUse.OPERATORS, -bytes);
        bytes = 0;
    }
}
