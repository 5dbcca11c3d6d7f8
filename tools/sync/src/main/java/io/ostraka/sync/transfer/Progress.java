package io.ostraka.sync.transfer;

import io.ostraka.core.time.Clock;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.state.RangeLog;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Shows the progress of a pass over ranges. Thread-safe. */
@NullMarked
public final class Progress {
    private static final long ESTIMATE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final long startNanos = Clock.SYSTEM.nanos();
    private final AtomicLong done = new AtomicLong();
    private final String activity;
    private final AtomicLong total = new AtomicLong();
    private final Output output;

    public Progress(String activity, List<RangeLog.Task> tasks, Output output) {
        this.activity = activity;
        this.output = output;
        expect(tasks);
    }

    void expect(List<RangeLog.Task> more) {
        total.addAndGet(more.stream().mapToLong(RangeLog.Task::bytes).sum());
    }

    public void advance(long bytes) {
        long sum = done.addAndGet(bytes);
        if (Clock.SYSTEM.nanos() - startNanos < ESTIMATE_AFTER_NANOS) {
            return;
        }
        output.status(() -> activity + ": " + Output.megabytes(sum) + " of "
                + Output.megabytes(Math.max(sum, total.get()))
                + ", about "
                + Math.round(
                        (Clock.SYSTEM.nanos() - startNanos) / 1e9 * Math.max(0, total.get() - sum) / Math.max(1, sum))
                + " s left");
    }

    public String summary() {
        return Output.megabytes(done.get()) + " in " + Output.secondsSince(startNanos);
    }
}
