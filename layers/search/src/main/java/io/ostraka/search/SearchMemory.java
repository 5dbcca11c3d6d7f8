package io.ostraka.search;

import io.ostraka.query.run.OperatorMemory;
import org.jspecify.annotations.NullMarked;

/** Charges the parts of one search to its request. Each method throws ExceededMemoryLimit if the total does not fit. */
@NullMarked
final class SearchMemory {
    private static final long HIT_BYTES = 64;

    private final OperatorMemory memory;
    private long lasting;
    private long hits;

    /** Starts with a bit for each document in the sets of visible, matching and visited ones. */
    SearchMemory(OperatorMemory memory, int documents) {
        this.memory = memory;
        add(3L * documents / Byte.SIZE);
    }

    /** Adds memory that stays in use until the search ends. */
    void add(long bytes) {
        lasting += bytes;
        holdBriefly(0);
    }

    /** Replaces the charge for the current hits. */
    void holdHits(int count, long sortBytes) {
        hits = count * HIT_BYTES + sortBytes;
        holdBriefly(0);
    }

    /** Holds memory until the next call of any method. */
    void holdBriefly(long bytes) {
        memory.hold(lasting + hits + bytes);
    }
}
