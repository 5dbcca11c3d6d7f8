package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.CommandObserver;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.time.Clock;
import org.bson.BsonString;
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
        if (operation.command().equals("getMore")) {
            finishedBatch(operation, fields, nanos);
            return;
        }
        boolean read = CrudSpecs.isQuery(operation.command());
        if (!isInternal(namespace, read)
                && (read ? !operation.isAnalysis() : CrudSpecs.isDocumentWrite(operation.command()))) {
            (read ? reads : writes).add(nanos);
            costs.add(operation, namespace, fields, nanos);
        }
    }

    /** Adds the time of a later batch to the shape of the query that opened its cursor. */
    private void finishedBatch(Operation operation, Fields fields, long nanos) {
        RequestShape shape = operation.examined().shape().orElse(null);
        OperationStats.Cursor cursor = operation.examined().cursor().orElse(null);
        if (shape == null || cursor == null || !CrudSpecs.isQuery(shape.command())) {
            return;
        }
        boolean analysis = cursor.originatingCommand().get("comment") instanceof BsonString comment
                && comment.getValue().equals(Operation.ANALYSIS_COMMENT);
        if (!analysis && !isInternal(shape.namespace(), true)) {
            costs.add(operation, shape.namespace(), fields, nanos);
        }
    }

    private static boolean isInternal(String namespace, boolean read) {
        // An aggregation on admin, such as the console's own $currentOp, has no collection.
        return namespace.startsWith("config.") || namespace.startsWith("admin.") || (read && namespace.equals("admin"));
    }

    /** Must be called once a second. */
    public void tick() {
        long now = millis();
        reads.tick(now);
        writes.tick(now);
        costs.tick(now);
    }
}
