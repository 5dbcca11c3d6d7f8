package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.CommandObserver;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import org.jspecify.annotations.NullMarked;

/** Records the latencies and query shapes of a router's clients. Thread-safe. */
@NullMarked
public final class TrafficRecorder implements CommandObserver.Timer {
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
        boolean read = CrudSpecs.isQuery(operation.command());
        // An aggregation on admin, such as the console's own $currentOp, has no collection.
        boolean internal = namespace.startsWith("config.")
                || namespace.startsWith("admin.")
                || (read && namespace.equals("admin"));
        if (!internal && (read ? !operation.isAnalysis() : CrudSpecs.isDocumentWrite(operation.command()))) {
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
