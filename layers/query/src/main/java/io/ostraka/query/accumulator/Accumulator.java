package io.ostraka.query.accumulator;

import io.ostraka.core.column.Column;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.value.ColumnValues;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Accumulates one field of one group. Not thread-safe. */
@NullMarked
public interface Accumulator {
    /** Adds one document's value, which may be missing. */
    void add(BsonValue value);

    /** Adds the values of {@code rows[from]} up to, but excluding, {@code rows[to]}. */
    default void addRows(Column column, int[] rows, int from, int to) {
        for (int i = from; i < to; i++) {
            add(ColumnValues.get(column, rows[i]));
        }
    }

    /** Whether further values cannot change the result. */
    default boolean isComplete() {
        return false;
    }

    /** Returns the final value, which may be missing. */
    BsonValue result();

    /** The result over a sliding window, for which MongoDB uses other numeric types. */
    default BsonValue slidingResult() {
        return result();
    }

    /** Returns the intermediate state for {@link #combine}. */
    BsonDocument partial();

    /** Merges another accumulator's state, as if its values followed all earlier ones. */
    void combine(BsonDocument partial);

    /** Whether the state is a few numbers or one value, regardless of the input size. */
    default boolean isSmall() {
        return false;
    }

    /** Returns the approximate size of the state. */
    default long bytes() {
        return 64;
    }

    /** The heap that the gathered values occupy, including the overhead of Java objects. */
    default long heapBytes() {
        return 2 * bytes();
    }

    /** The heap needed while the result is encoded. */
    default long peakBytes() {
        return heapBytes() + OperatorMemory.ENCODING_COPIES * bytes();
    }
}
