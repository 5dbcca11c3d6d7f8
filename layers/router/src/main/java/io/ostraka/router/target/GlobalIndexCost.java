package io.ostraka.router.target;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.routing.RoutingCache;
import org.jspecify.annotations.NullMarked;

/** Describes what a suggested global index would add to the writes of a collection. */
@NullMarked
public final class GlobalIndexCost {
    /** Limits the delay of the advice while the config servers are down. */
    private static final long LOOKUP_TIMEOUT_MILLIS = 1_000;

    private GlobalIndexCost() {}

    /** Returns one or two sentences. */
    public static String describe(Routing routing, RoutingCache cache, Operation operation) {
        for (GlobalIndex index : routing.idIndexes()) {
            if (exists(index.entries(), cache, operation)) {
                return "Inserts and deletes already are transactions across shards to keep _id unique, unless it is an ObjectId or a UUID. A global index adds an entry to each"
                        + (routing.globalIndexes().isEmpty()
                                ? ", and a single insert can then no longer commit in one step."
                                : ".");
            }
        }
        return "A global index makes inserts and deletes transactions across shards.";
    }

    /** The first chosen {@code _id} creates the collection of entries. Returns false if the config servers do not reply. */
    private static boolean exists(Namespace entries, RoutingCache cache, Operation operation) {
        if (cache.ifCached(entries).flatMap(Routing::table).isPresent()) {
            return true;
        }
        Operation limited =
                operation.task(operation.command(), operation.deadline().atMost(LOOKUP_TIMEOUT_MILLIS));
        try {
            return cache.latest(entries, limited).table().isPresent();
        } catch (CommandException unavailable) {
            operation.checkAlive();
            return false;
        }
    }
}
