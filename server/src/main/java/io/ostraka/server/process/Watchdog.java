package io.ostraka.server.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that all carrier threads are blocked, logs a thread dump and reports the failure. Dies of an {@link
 * OutOfMemoryError} if the heap stays full. Run it on a platform thread.
 */
@NullMarked
public final class Watchdog implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final long INTERVAL_NANOS = 1_000_000_000;

    /** Checks are counted, not timed, so that a suspended process or a long GC pause is one missed check. */
    private static final int MAX_MISSED_CHECKS = 60;

    private static final long DUMP_TIMEOUT_NANOS = 10_000_000_000L;
    private static final int MAX_FULL_HEAP_CHECKS = 5;
    private static final int PROBE_CHUNK_BYTES = 64 << 10;

    private final Executor virtualThreads;
    private final Clock clock;
    private final Consumer<Throwable> onStall;
    private int fullHeapChecks;

    public Watchdog(Executor virtualThreads, Clock clock, Consumer<Throwable> onStall) {
        this.virtualThreads = virtualThreads;
        this.clock = clock;
        this.onStall = onStall;
    }

    @Override
    public void run() {
        AtomicInteger missed = new AtomicInteger();
        while (missed.getAndIncrement() < MAX_MISSED_CHECKS) {
            virtualThreads.execute(() -> missed.set(0));
            clock.pause(INTERVAL_NANOS);
            checkHeap();
        }
        // The dump needs new classes and the log, and the stalled threads may hold the locks of both.
        CompletableFuture<Boolean> logged = new CompletableFuture<>();
        try {
            var _ = Thread.ofPlatform().daemon().name("thread-dump").start(() -> logged.complete(tryToLogThreadDump()));
            var _ = Clock.SYSTEM.await(logged, DUMP_TIMEOUT_NANOS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            onStall.accept(
                    new IllegalStateException("No virtual thread has run for " + MAX_MISSED_CHECKS + " seconds"));
        }
    }

    private static boolean tryToLogThreadDump() {
        try {
            logThreadDump();
            return true;
        } catch (IOException e) {
            LogEvent.log(LOG.atError(), 20_000_042, "Cannot write a thread dump", e);
            return false;
        }
    }

    /** A nearly full heap can keep the collector busy for hours without failing a small allocation, so try a large one. */
    private void checkHeap() {
        Runtime runtime = Runtime.getRuntime();
        long needed = Math.min(HeapShare.HEAP_BYTES / 16, 128 << 20);
        boolean full = HeapShare.HEAP_BYTES - runtime.totalMemory() + runtime.freeMemory() < needed;
        fullHeapChecks = full ? fullHeapChecks + 1 : 0;
        if (fullHeapChecks >= MAX_FULL_HEAP_CHECKS) {
            byte[][] probe = new byte[(int) (needed / PROBE_CHUNK_BYTES)][PROBE_CHUNK_BYTES];
            try {
                fullHeapChecks = 0;
            } finally {
                Reference.reachabilityFence(probe);
            }
        }
    }

    private static void logThreadDump() throws IOException {
        Path directory = Files.createTempDirectory("ostraka-threads");
        try {
            Path dump = directory.resolve("threads.txt").toAbsolutePath();
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .dumpThreads(dump.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
            LOG.atError()
                    .addKeyValue("id", 20_000_001)
                    .addKeyValue("threads", Files.readString(dump))
                    .log("Virtual threads have stopped running");
        } finally {
            Directories.delete(directory);
        }
    }
}
