package io.ostraka.sync.client;

import io.ostraka.core.time.Clock;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Prints results to standard output, and warnings and progress to standard error. Thread-safe. */
@NullMarked
public final class Output {
    private static final long STATUS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final PrintWriter out;
    private final PrintWriter err;
    private long statusNanos = Clock.SYSTEM.nanos();

    public Output(PrintWriter out, PrintWriter err) {
        this.out = out;
        this.err = err;
    }

    public static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%,.1f MB", bytes / (double) (1 << 20));
    }

    public static String secondsSince(long nanos) {
        return String.format(Locale.ROOT, "%.1f s", (Clock.SYSTEM.nanos() - nanos) / 1e9);
    }

    /** Returns a command for mongosh. */
    public static String shellCommand(String database, BsonDocument command) {
        String name = Bsons.doc("", database).toJson();
        return "db.getSiblingDB(" + name.substring(name.indexOf(':') + 2, name.length() - 1) + ").runCommand("
                + command.toJson() + ")";
    }

    public synchronized void result(String line) {
        out.println(line);
        out.flush();
    }

    public synchronized void warn(String line) {
        err.println(line);
        err.flush();
    }

    /** Prints at most one line every few seconds. */
    public synchronized void status(Supplier<String> line) {
        if (Clock.SYSTEM.nanos() - statusNanos >= STATUS_INTERVAL_NANOS) {
            statusNanos = Clock.SYSTEM.nanos();
            warn(line.get());
        }
    }
}
