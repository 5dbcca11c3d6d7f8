package io.ostraka.query.expression;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.value.ValueSize;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A constant operand that is searched for each document. It builds its set when that is first needed. Thread-safe. */
@NullMarked
final class ConstantArray extends BsonArray {
    static final Set<String> SEARCHING =
            Set.of("$in", "$indexOfArray", "$setDifference", "$setEquals", "$setIntersection", "$setIsSubset");

    /** Comparing so few elements is faster than encoding a key. */
    private static final int MAX_COMPARED = 8;

    private final Collation collation;
    private final long heapBytes;
    private volatile @Nullable Map<KeyString, Integer> positions;

    ConstantArray(BsonArray values, Collation collation) {
        super(values);
        this.collation = collation;
        heapBytes = new ValueSize("A constant").add(values).bytes() + (long) EvaluationMemory.ENTRY_HEAP_BYTES * size();
    }

    /** Returns the first position of each distinct element, or empty if the array is short or memory is scarce. */
    Optional<Map<KeyString, Integer>> positions() {
        if (positions == null
                && size() > MAX_COMPARED
                && MemoryAccount.current().tryHoldExpansion(heapBytes)) {
            Map<KeyString, Integer> first = new HashMap<>();
            for (int i = 0; i < size(); i++) {
                first.putIfAbsent(collation.key(get(i)), i);
            }
            positions = first;
        }
        return Optional.ofNullable(positions);
    }
}
