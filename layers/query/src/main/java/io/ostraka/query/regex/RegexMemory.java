package io.ostraka.query.regex;

import io.ostraka.core.memory.MemoryBudget;
import io.ostraka.core.memory.QueryMemory;
import io.ostraka.core.memory.RequestMemory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Charges the memory of one compilation or search to the operators' budget. Not thread-safe. */
@NullMarked
final class RegexMemory implements AutoCloseable {
    static final long STEP_BYTES = 256 << 10;

    private final Runnable checkpoint;
    private MemoryBudget.@Nullable Reservation reservation;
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
        // Loading a stored definition must not fail under load.
        if (bytes >= reserved + STEP_BYTES && QueryMemory.current().isCharged()) {
            checkpoint.run();
            if (reservation == null) {
                reservation = MemoryBudget.HEAP.open(MemoryBudget.Use.OPERATORS);
            }
            if (!reservation.tryGrowTo(bytes)) {
                throw RequestMemory.exhausted("run a regular expression", bytes);
            }
            reserved = bytes;
        }
    }

    CodePoints add(CodePoints set) {
        add(set.heapBytes());
        return set;
    }

    @Override
    public void close() {
        if (reservation != null) {
            reservation.close();
        }
    }
}
