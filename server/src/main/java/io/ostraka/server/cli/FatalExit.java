package io.ostraka.server.cli;

import io.ostraka.core.Allowed;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.task.ThreadOwner;
import io.ostraka.core.time.Clock;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends the process after a fatal error. Everything that it needs is prepared in advance, because the heap may be full. */
@NullMarked
@Allowed("the command line owns its JVM")
final class FatalExit implements Thread.UncaughtExceptionHandler {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final long LOG_TIMEOUT_NANOS = 5_000_000_000L;

    /** With the default options this fills a heap region of its own, and G1 allocates only in free regions. */
    private static final int RESERVE_BYTES = 4 << 20;

    private final Runtime runtime = Runtime.getRuntime();
    private final int exitCode = ExitCode.FATAL.number();
    private final byte[] fallback = "ostraka: exiting after a fatal error; the Java heap is too full to log it\n"
            .getBytes(StandardCharsets.US_ASCII);
    private final PrintStream errors = System.err;
    private final AtomicReference<byte @Nullable []> reserve = new AtomicReference<>(new byte[RESERVE_BYTES]);

    FatalExit() {
        // Links the calls that exiting makes.
        errors.write(fallback, 0, 0);
        var _ = ThreadOwner.contain(new OutOfMemoryError());
        try {
            Class.forName("java.lang.Shutdown");
        } catch (ClassNotFoundException e) {
            LOG.debug("This JVM halts without java.lang.Shutdown", e);
        }
    }

    /** Exits at once. No shutdown code runs, since it may depend on what failed; acknowledged writes are on disk. */
    void abort(Throwable cause) {
        boolean logged = false;
        try {
            reserve.set(null);
            Thread.ofPlatform().daemon().name("fatal-exit").start(() -> {
                Clock.SYSTEM.pause(LOG_TIMEOUT_NANOS);
                runtime.halt(exitCode);
            });
            LogEvent.log(LOG.atError(), 20_000_037, "Exiting after a fatal error: {reason}", cause.toString(), cause);
            System.out.flush();
            logged = true;
        } finally {
            try {
                if (!logged) {
                    errors.write(fallback, 0, fallback.length);
                }
            } finally {
                runtime.halt(exitCode);
            }
        }
    }

    @Override
    public void uncaughtException(Thread thread, Throwable cause) {
        boolean survivable = false;
        try {
            if (!(cause instanceof Error) || ThreadOwner.contain(cause)) {
                LogEvent.log(LOG.atError(), 20_000_036, "Thread {thread} ended unexpectedly", thread.getName(), cause);
                survivable = true;
            }
        } finally {
            if (!survivable) {
                abort(cause);
            }
        }
    }
}
