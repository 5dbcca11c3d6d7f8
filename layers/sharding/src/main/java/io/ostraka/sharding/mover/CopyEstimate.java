package io.ostraka.sharding.mover;

import org.jspecify.annotations.NullMarked;

/** Extrapolates the time left for a migration's or resharding operation's copy. */
@NullMarked
public final class CopyEstimate {
    private CopyEstimate() {}

    /** Returns -1 until the rate is known. Rounds up, because 0 means that the copy is complete. */
    public static long secondsLeft(long bytesCopied, long bytesLeft, double elapsedSeconds) {
        if (bytesLeft == 0) {
            return 0;
        }
        return bytesCopied == 0
                ? -1
                : Math.max(1, (long) Math.ceil(elapsedSeconds * (double) bytesLeft / (double) bytesCopied));
    }
}
