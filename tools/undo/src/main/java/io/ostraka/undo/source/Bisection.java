package io.ostraka.undo.source;

import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Searches cluster times. */
@NullMarked
public final class Bisection {
    /** An eighth of a second or more. */
    public static final long COARSE = 1L << 28;

    private Bisection() {}

    /** Returns the first time for which a condition holds, or one at most {@code precision} later. It must hold at {@code high}. */
    public static BsonTimestamp first(
            BsonTimestamp low, BsonTimestamp high, long precision, Predicate<BsonTimestamp> condition) {
        long fails = low.getValue();
        long holds = high.getValue();
        while (Long.compareUnsigned(holds, fails) > 0 && Long.compareUnsigned(holds - fails, precision) > 0) {
            long middle = fails + ((holds - fails) >>> 1);
            if (condition.test(new BsonTimestamp(middle))) {
                holds = middle;
            } else {
                fails = middle;
            }
        }
        return new BsonTimestamp(holds);
    }
}
