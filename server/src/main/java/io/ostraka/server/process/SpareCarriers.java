package io.ostraka.server.process;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds carrier threads while all of them are held; see decision 47. A virtual thread that loads a class keeps its carrier, and can wait
 * for a lock whose owner needs one. That is a deadlock only if no carrier can be added, so one guard runs in every JVM that has a server.
 *
 * <p>During such a stall no class can be loaded, so the guard has run all of its code before, except for the logging.
 */
@NullMarked
public final class SpareCarriers {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final int MAX_CARRIERS = 4_096;
    private static final long INTERVAL_NANOS = 1_000_000_000;

    /** The most probes of one check. A queue of the scheduler starts with 512 slots, and doubles whenever it fills. */
    private static final int MAX_PROBES = 1 << 15;

    private static int users;
    private static @Nullable Thread guard;

    private final VirtualThreadSchedulerMXBean scheduler =
            ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
    private volatile boolean probeWaiting;
    private int added;

    private SpareCarriers() {}

    /** Starts the guard, unless it is running. */
    public static synchronized void acquire() {
        if (users++ == 0) {
            guard = Thread.ofPlatform().daemon().name("spare-carriers").start(() -> new SpareCarriers().run());
        }
    }

    /** Stops the guard after its last user, and leaves the scheduler as it was. */
    public static synchronized void release() {
        if (--users == 0 && guard != null) {
            guard.interrupt();
            try {
                guard.join();
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            guard = null;
        }
    }

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                check();
                Clock.SYSTEM.pause(INTERVAL_NANOS);
            }
        } finally {
            scheduler.setParallelism(Math.max(1, scheduler.getParallelism() - added));
        }
    }

    /** Doubles the busy carriers if no probe has run since the previous check. */
    private void check() {
        int current = scheduler.getParallelism();
        int normal = Math.max(1, current - added);
        int busy = scheduler.getMountedVirtualThreadCount();
        // An overloaded host also delays the probe. Idle carriers would slow it further, because each scans the queues
        // of all.
        int wanted = probeWaiting
                ? Math.max(current, Math.min(2 * busy, MAX_CARRIERS))
                : Math.clamp((long) normal + busy, normal, current);
        scheduler.setParallelism(wanted);
        added = wanted - normal;
        boolean stalled = probeWaiting && busy < wanted;
        probeWaiting = true;
        startProbe(wanted > current ? wanted : 0);
        // The scheduler starts a carrier only when a task finds its queue nearly empty, or fills it. During a stall
        // every queue can have a backlog, so the probes must fill one.
        for (int i = 1; stalled && i < MAX_PROBES; i++) {
            startProbe(0);
            stalled = probeWaiting && scheduler.getMountedVirtualThreadCount() <= busy;
        }
    }

    /** The probe logs the new number of carriers, unless that is 0. */
    private void startProbe(int raisedTo) {
        Thread.startVirtualThread(() -> {
            probeWaiting = false;
            if (raisedTo > 0) {
                LogEvent.log(LOG.atWarn(), 20_000_914, "All carrier threads are busy; using {count} for now", raisedTo);
            }
        });
    }
}
