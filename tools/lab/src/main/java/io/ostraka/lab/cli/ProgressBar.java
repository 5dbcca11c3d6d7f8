package io.ostraka.lab.cli;

import io.ostraka.core.time.Clock;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.ProgressListener;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Draws progress on standard error: in place on a terminal, and otherwise as a line every few seconds. */
@NullMarked
final class ProgressBar implements ProgressListener {
    private static final int WIDTH = 30;
    private static final String ERASE_LINE = "\r\033[K";

    private final PrintWriter err;
    private final boolean terminal;
    private final long intervalNanos;
    private long lastDrawn = Clock.SYSTEM.nanos();

    ProgressBar(PrintWriter err, boolean terminal) {
        this.err = err;
        this.terminal = terminal;
        intervalNanos = TimeUnit.MILLISECONDS.toNanos(terminal ? 100 : 5_000);
    }

    @Override
    public synchronized void update(String step, long done, long total) {
        long now = Clock.SYSTEM.nanos();
        if (now - lastDrawn < intervalNanos) {
            return;
        }
        lastDrawn = now;
        double share = Math.min(1, (double) done / Math.max(1, total));
        int filled = (int) (share * WIDTH);
        String line = step + " "
                + (total == 0
                        ? Formats.count(done)
                        : "[" + "#".repeat(filled) + "-".repeat(WIDTH - filled) + "] " + Formats.percent(share));
        err.print(terminal ? ERASE_LINE + line : line + "\n");
        err.flush();
    }

    synchronized void clear() {
        if (terminal) {
            err.print(ERASE_LINE);
            err.flush();
        }
    }

    synchronized void println(String message) {
        clear();
        err.println(message);
    }
}
