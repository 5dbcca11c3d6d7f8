package io.ostraka.core.bson;

import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Encodes the counts of diagnostic replies that MongoDB reports in the smallest type, which typed clients cast. */
@NullMarked
public final class Counts {
    private Counts() {}

    /** Returns a 32-bit integer if the value fits. */
    public static BsonValue of(long value) {
        return value == (int) value ? new BsonInt32((int) value) : new BsonInt64(value);
    }
}
