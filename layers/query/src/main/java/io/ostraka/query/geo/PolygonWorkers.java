package io.ostraka.query.geo;

import io.ostraka.core.time.Cancellation;
import io.ostraka.query.value.UninterruptibleCalls;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Runs S2 calls, which can take quadratic time on large polygons. */
@NullMarked
final class PolygonWorkers {
    private static final long MAX_INLINE_PAIRS = 1 << 24;

    private PolygonWorkers() {}

    /** Returns the result of a call that may compare each of {@code edges} with each of {@code otherEdges}. */
    static boolean test(int edges, int otherEdges, BooleanSupplier call) {
        Cancellation.checkBefore(edges + otherEdges);
        return (long) edges * otherEdges <= MAX_INLINE_PAIRS
                ? call.getAsBoolean()
                : UninterruptibleCalls.run(call::getAsBoolean);
    }
}
