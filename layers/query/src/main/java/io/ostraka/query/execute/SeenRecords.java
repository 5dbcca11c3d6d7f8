package io.ostraka.query.execute;

import io.ostraka.core.key.RecordId;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The records that an operator has already returned, charged to the memory pool. Record numbers are mostly
 * consecutive, so 64 neighbors share one entry. Not thread-safe.
 */
@NullMarked
final class SeenRecords implements AutoCloseable {
    /** A map entry with its table slot, key and word. */
    private static final long ENTRY_BYTES = 88;

    private final Map<Long, long[]> words = new HashMap<>();
    private final OperatorMemory memory;

    SeenRecords(RunContext context) {
        memory = new OperatorMemory("Deduplicating index matches", context);
    }

    /** Returns true if the record is new. */
    boolean add(RecordId id) {
        long number = id.number();
        long[] word = words.computeIfAbsent(number / Long.SIZE, _ -> new long[1]);
        memory.hold(words.size() * ENTRY_BYTES);
        long before = word[0];
        word[0] |= 1L << (number % Long.SIZE);
        return word[0] != before;
    }

    @Override
    public void close() {
        words.clear();
        memory.close();
    }
}
