package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.CommandObserver;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Records the latencies and query shapes of a router's clients. Thread-safe. */
@NullMarked
public final class TrafficRecorder implements CommandObserver.Timer {
    private static final Set<String> READS = Set.of("aggregate", "count", "distinct", "find");
    private static final Set<String> WRITES = Set.of("insert", "update", "delete", "findAndModify", "bulkWrite");

    final LatencyHistory reads;
    final LatencyHistory writes;
    final QueryCosts costs = new QueryCosts();
    private final Clock clock;

    TrafficRecorder(Clock clock) {
        this.clock = clock;
        reads = new LatencyHistory(millis());
        writes = new LatencyHistory(millis());
    }

    long millis() {
        return clock.nanos() / 1_000_000;
    }

    @Override
    public void finished(Operation operation, String namespace, Fields fields, long nanos) {
        boolean read = READS.contains(operation.command());
        // An aggregation on admin, such as the console's own $currentOp, has no collection.
        boolean internal = namespace.startsWith("config.")
                || namespace.startsWith("admin.")
                || (read && namespace.equals("admin"));
        if (!internal && (read ? !operation.isAnalysis() : WRITES.contains(operation.command()))) {
            (read ? reads : writes).add(nanos);
            costs.add(operation, namespace, fields, nanos);
        }
    }

    /** Must be called once a second. */
    public void tick() {
        long now = millis();
        reads.tick(now);
        writes.tick(now);
        costs.tick(now);
    }
}
