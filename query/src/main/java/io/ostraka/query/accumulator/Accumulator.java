package io.ostraka.query.accumulator;

import io.ostraka.query.run.OperatorMemory;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Gathers the values of one field of one group. One thread. */
public interface Accumulator {
    /** Takes in one document's value, which may be missing. */
    void add(BsonValue value);

    /** What the group shows; missing for nothing. */
    BsonValue result();

    /** The result over a sliding window, for which MongoDB uses other numeric types. */
    default BsonValue slidingResult() {
        return result();
    }

    /** What it has gathered, so that another one can go on from it. */
    BsonDocument partial();

    /** Takes in what another one has gathered, as if its values had come after all so far. */
    void combine(BsonDocument partial);

    /** Whether what it has gathered is a few numbers or one value, however much it takes in. */
    default boolean isSmall() {
        return false;
    }

    /** About how many bytes the gathered values take. */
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
