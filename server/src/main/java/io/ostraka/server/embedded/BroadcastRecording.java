package io.ostraka.server.embedded;

import io.ostraka.router.target.BroadcastMonitor;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Collects broadcast queries from all clients until it is closed. Thread-safe. */
@NullMarked
public final class BroadcastRecording implements AutoCloseable {
    private static final int MAX_BROADCASTS = 100;
    private static final int MAX_TEXT_LENGTH = 2_000;

    private final Set<Broadcast> recorded = new LinkedHashSet<>();
    private final List<BroadcastMonitor> monitors;
    private final BroadcastMonitor.Listener listener;

    BroadcastRecording(List<BroadcastMonitor> monitors, Predicate<String> databases) {
        this.monitors = monitors;
        listener = (namespace, command, filter, reason) -> {
            if (databases.test(namespace.database())) {
                add(new Broadcast(namespace.toString(), command, truncate(filter.toJson()), truncate(reason)));
            }
        };
        monitors.forEach(monitor -> monitor.add(listener));
    }

    private static String truncate(String text) {
        return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "...";
    }

    private synchronized void add(Broadcast broadcast) {
        if (recorded.size() < MAX_BROADCASTS) {
            recorded.add(broadcast);
        }
    }

    /** Returns the first 100 distinct broadcasts, in order. */
    public synchronized List<Broadcast> broadcasts() {
        return List.copyOf(recorded);
    }

    /** Stops recording. The results remain available. */
    @Override
    public void close() {
        monitors.forEach(monitor -> monitor.remove(listener));
    }
}
