package io.ostraka.router.target;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reports the queries that the shard key cannot target. Counts broadcasts by shape. Thread-safe. */
@NullMarked
public final class BroadcastMonitor {
    /** Runs on the request's thread, before the query is sent. A retried query is reported again. */
    public interface Listener {
        void onBroadcast(Namespace namespace, String command, BsonDocument filter, String reason);
    }

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    private final BroadcastShapes shapes = new BroadcastShapes();

    public BroadcastShapes shapes() {
        return shapes;
    }

    public void add(Listener listener) {
        listeners.add(listener);
    }

    public void remove(Listener listener) {
        listeners.remove(listener);
    }

    /**
     * Reports a query that is about to run, unless its shard key or a global index targets it.
     *
     * @param statementFilter the filter as the client sent it, if the query is that of a write
     */
    public void report(
            Routing routing,
            Filter filter,
            Optional<RawDocument> collation,
            Target target,
            Optional<RawDocument> statementFilter,
            Operation operation) {
        if (target.whyUntargeted().isPresent() && !operation.isAnalysis()) {
            Advisory.STATISTICS.run(() -> record(routing, filter, collation, target, statementFilter, operation));
        }
    }

    private void record(
            Routing routing,
            Filter filter,
            Optional<RawDocument> collation,
            Target target,
            Optional<RawDocument> statementFilter,
            Operation operation) {
        if (Targeter.globalIndex(routing, filter, collation).isPresent()) {
            return;
        }
        if (target.whyBroadcast().isPresent()) {
            RequestShape shape = operation
                    .examined()
                    .shape()
                    .filter(_ -> statementFilter.isEmpty())
                    .orElseGet(() -> RequestShape.ofStatement(
                            operation.database(),
                            operation.request(),
                            statementFilter.orElseGet(() -> RawDocument.of(FilterPrinter.print(filter)))));
            LongAdder nanos = shapes.record(
                    routing.table().orElseThrow(),
                    shape,
                    filter.equals(Filter.And.EVERYTHING),
                    () -> new BroadcastShapes.Cause(
                            target.whyBroadcast().orElseThrow(), Targeter.suggestGlobalIndex(routing, filter)),
                    operation.startedNanos());
            operation.examined().chargeDurationTo(nanos);
        }
        if (!listeners.isEmpty() && routing.isSharded()) {
            target.whyUntargeted().ifPresent(reason -> {
                BsonDocument printed = FilterPrinter.print(filter);
                listeners.forEach(
                        listener -> listener.onBroadcast(routing.namespace(), operation.command(), printed, reason));
            });
        }
    }
}
