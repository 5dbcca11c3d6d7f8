package io.ostraka.backup.archive;

import io.ostraka.core.time.Clock;
import java.io.PrintWriter;
import java.nio.file.FileSystems;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Prints results to standard output, and warnings and progress to standard error. Thread-safe. */
@NullMarked
public final class Reporter {
    private static final String ERASE_LINE = "\r\033[K";

    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean terminal;
    private long drawnNanos = Clock.SYSTEM.nanos();
    private String step = "";
    private long done;
    private long total;

    /** On a terminal, progress is redrawn in place. Elsewhere it is a line every few seconds. */
    public Reporter(PrintWriter out, PrintWriter err, boolean terminal) {
        this.out = out;
        this.err = err;
        this.terminal = terminal;
    }

    public static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%,.1f MB", bytes / (double) (1 << 20));
    }

    /** Quotes an argument if the platform's shell would split or expand it. */
    public static String quote(String argument) {
        if (argument.matches("[\\w./-]+")) {
            return argument;
        }
        boolean windows = FileSystems.getDefault().getSeparator().equals("\\");
        return windows ? '"' + argument + '"' : "'" + argument.replace("'", "'\\''") + "'";
    }

    public synchronized void begin(String name, long bytes) {
        step = name;
        done = 0;
        total = bytes;
        draw(name);
    }

    public synchronized void expect(long bytes) {
        total += bytes;
    }

    public synchronized void advance(long bytes) {
        done += bytes;
        if (isDue()) {
            draw(step + ": " + megabytes(done) + " of " + megabytes(total) + " (" + 100 * done / Math.max(1, total)
                    + "%)");
        }
    }

    public synchronized void status(String line) {
        if (isDue()) {
            draw(line);
        }
    }

    public synchronized void result(String line) {
        erase();
        out.println(line);
        out.flush();
    }

    public synchronized void warn(String line) {
        erase();
        err.println(line);
        err.flush();
    }

    private boolean isDue() {
        return Clock.SYSTEM.nanos() - drawnNanos >= TimeUnit.MILLISECONDS.toNanos(terminal ? 100 : 5_000);
    }

    private void draw(String line) {
        drawnNanos = Clock.SYSTEM.nanos();
        err.print(terminal ? ERASE_LINE + line : line + "\n");
        err.flush();
    }

    private void erase() {
        if (terminal) {
            err.print(ERASE_LINE);
            err.flush();
        }
    }
}
