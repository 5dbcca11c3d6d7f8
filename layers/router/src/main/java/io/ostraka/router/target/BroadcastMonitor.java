package io.ostraka.router.target;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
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

    /** Reports a query that is about to run, unless its shard key or a global index targets it. */
    public void report(
            Routing routing, Filter filter, Optional<RawDocument> collation, Target target, Operation operation) {
        if (target.whyUntargeted().isEmpty()
                || operation.isAnalysis()
                || Targeter.globalIndex(routing, filter, collation).isPresent()) {
            return;
        }
        if (target.whyBroadcast().isPresent()) {
            shapes.record(
                    routing.table().orElseThrow(),
                    filter,
                    () -> target.whyBroadcast().orElseThrow()
                            + Targeter.suggestGlobalIndex(routing, filter)
                                    .map(key -> ", or run createIndex(" + MessageJson.of(key)
                                            + ", {storageEngine: {ostraka: {global: true}}}). "
                                            + Targeter.GLOBAL_INDEX_COST)
                                    .orElse(""),
                    operation);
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
