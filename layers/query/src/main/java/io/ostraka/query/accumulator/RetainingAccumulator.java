package io.ostraka.query.accumulator;

import io.ostraka.query.value.ValueSize;
import org.jspecify.annotations.NullMarked;

/** An accumulator that retains input values. Subclasses record them in {@link #size}, which enforces the limit. */
@NullMarked
abstract class RetainingAccumulator implements Accumulator {
    /** The heap of an entry in a hash map or priority queue, with its key. */
    static final int ENTRY_BYTES = 112;

    private static final int OWN_BYTES = 48;

    final ValueSize size;

    RetainingAccumulator(String name) {
        size = new ValueSize(name);
    }

    @Override
    public final long bytes() {
        return OWN_BYTES + size.bytes();
    }

    @Override
    public final long heapBytes() {
        return 2 * OWN_BYTES + size.heapBytes();
    }
}
