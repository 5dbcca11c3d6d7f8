package io.ostraka.undo.plan;

import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import org.jspecify.annotations.NullMarked;

/** Shows the progress of a step, limits its rate, and ends it on request. Not thread-safe. */
@NullMarked
public final class Meter {
    /** Each call of the rate limiter can sleep. */
    private static final long THROTTLED_BYTES = 64 << 10;

    private final Workers workers;
    private final Output output;
    private String step = "";
    private long total;
    private long done;
    private long unthrottled;

    public Meter(Workers workers, Output output) {
        this.workers = workers;
        this.output = output;
    }

    /** {@code totalBytes} is 0 if it is unknown. */
    public void begin(String name, long totalBytes) {
        step = name;
        total = totalBytes;
        done = 0;
    }

    /** Counts local work. */
    public void advance(long bytes) {
        done += bytes;
        workers.checkRunning();
        output.status(() -> step + ": " + Output.megabytes(done)
                + (total == 0 ? "" : " of " + Output.megabytes(Math.max(total, done))));
    }

    /** Counts documents that were read or written. */
    public void transfer(long bytes) {
        advance(bytes);
        unthrottled += bytes;
        if (unthrottled >= THROTTLED_BYTES) {
            workers.throttle(unthrottled);
            unthrottled = 0;
        }
    }
}
