package io.ostraka.wire.server;

import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Restarts the timeout of a message each time its link has carried a given number of bytes. One thread polls it. */
@NullMarked
final class TransferWatch {
    private final LongSupplier progress;
    private final long stepBytes;
    private long markedBytes;
    private long markedNanos;

    TransferWatch(LongSupplier progress, long stepBytes, long nowNanos) {
        this.progress = progress;
        this.stepBytes = stepBytes;
        markedNanos = nowNanos;
    }

    /** Returns the time without enough progress. A start of 0 means that no message is in transit. */
    long stalledNanos(long startNanos, long nowNanos) {
        long bytes = progress.getAsLong();
        if (bytes - markedBytes >= stepBytes) {
            markedBytes = bytes;
            markedNanos = nowNanos;
        }
        return startNanos == 0 ? 0 : Math.min(nowNanos - startNanos, nowNanos - markedNanos);
    }
}
