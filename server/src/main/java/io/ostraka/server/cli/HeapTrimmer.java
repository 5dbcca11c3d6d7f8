package io.ostraka.server.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import org.jspecify.annotations.NullMarked;

/**
 * Returns unused heap to the operating system. G1 grows a small heap whenever young collections are frequent, although
 * the young generation is capped, and shrinks it only after a concurrent cycle, which short-lived objects never cause.
 */
@NullMarked
final class HeapTrimmer {

    private static final long INTERVAL_NANOS = 250_000_000;
    private static final long SLACK_BYTES = 16 << 20;

    /** Cycles take at most one part in this many of the time. */
    private static final int TIME_SHARE = 20;

    private HeapTrimmer() {}

    /** Starts a daemon thread, if the JVM's options make explicit collections concurrent. */
    static void start() {
        HotSpotDiagnosticMXBean options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        if (options == null
                || !Boolean.parseBoolean(
                        options.getVMOption("ExplicitGCInvokesConcurrent").getValue())) {
            return;
        }
        ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals("G1 Old Gen"))
                .findFirst()
                .ifPresent(
                        old -> Thread.ofPlatform().daemon().name("heap-trimmer").start(() -> run(old, options)));
    }

    private static void run(MemoryPoolMXBean old, HotSpotDiagnosticMXBean options) {
        long young = Long.parseLong(options.getVMOption("MaxNewSize").getValue());
        long trimmed = Long.parseLong(options.getVMOption("MinHeapSize").getValue());
        while (true) {
            Clock.SYSTEM.pause(INTERVAL_NANOS);
            long committed = Runtime.getRuntime().totalMemory();
            // A heap that the last cycle could not shrink is left alone until it grows.
            trimmed = Math.min(trimmed, committed);
            if (committed - SLACK_BYTES > Math.max(trimmed, 2 * old.getUsage().getUsed() + young)) {
                long start = Clock.SYSTEM.nanos();
                System.gc();
                trimmed = Runtime.getRuntime().totalMemory();
                Clock.SYSTEM.pause(TIME_SHARE * (Clock.SYSTEM.nanos() - start));
            }
        }
    }
}
