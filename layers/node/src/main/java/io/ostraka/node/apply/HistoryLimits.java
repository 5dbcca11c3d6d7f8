package io.ostraka.node.apply;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * How much history a member keeps.
 *
 * @param neededFrom the snapshot time of the oldest open transaction, or -1
 * @param diskLow whether free disk space is below the reserve
 */
@NullMarked
public record HistoryLimits(long windowMillis, long neededFrom, boolean diskLow) {
    /** The default of {@code minSnapshotHistoryWindowInSeconds}. */
    public static final int DEFAULT_WINDOW_SECONDS = 300;

    /** A routed read or transaction reaches a shard after its time was chosen. */
    static final long MIN_WINDOW_MILLIS = 5_000;

    public static HistoryLimits of(long windowSeconds, long neededFrom, boolean diskLow) {
        return new HistoryLimits(
                Math.max(MIN_WINDOW_MILLIS, diskLow ? 0 : TimeUnit.SECONDS.toMillis(windowSeconds)),
                neededFrom,
                diskLow);
    }
}
