package io.ostraka.server.process;

import io.ostraka.core.log.LogEvent;
import java.lang.management.ManagementFactory;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds carrier threads while work that never yields holds all of them; see decision 47. Used by one thread. */
@NullMarked
public final class SpareCarriers {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");

    private static final int MAX_CARRIERS = 4_096;

    private volatile boolean probeWaiting;
    private int added;

    /** Runs the watchdog's probe on a virtual thread. Doubles the busy carriers if none has run since the previous call. */
    public void startProbe(Runnable probe) {
        if (probeWaiting || added > 0) {
            resize(probeWaiting);
        }
        probeWaiting = true;
        Thread.startVirtualThread(() -> {
            probeWaiting = false;
            probe.run();
        });
    }

    private void resize(boolean stalled) {
        var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
        int current = scheduler.getParallelism();
        int normal = current - added;
        int busy = scheduler.getMountedVirtualThreadCount();
        // An overloaded host also delays the probe. Idle carriers would slow it further, because each scans the queues
        // of all.
        int wanted = stalled
                ? Math.max(current, Math.min(2 * busy, MAX_CARRIERS))
                : Math.clamp((long) normal + busy, normal, current);
        scheduler.setParallelism(wanted);
        added = wanted - normal;
        if (wanted > current) {
            LogEvent.log(LOG.atWarn(), 20_000_914, "All carrier threads are busy; using {count} for now", wanted);
        }
    }
}
