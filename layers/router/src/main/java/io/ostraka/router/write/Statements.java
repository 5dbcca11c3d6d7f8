package io.ostraka.router.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import java.util.NavigableSet;
import java.util.Optional;

/** The statements of one write command. */
public interface Statements {
    /** The field, or document sequence, they came in. */
    String field();

    int size();

    default TargetCounters.Kind kind() {
        return switch (field()) {
            case "documents" -> TargetCounters.Kind.INSERT;
            case "updates" -> TargetCounters.Kind.UPDATE;
            default -> TargetCounters.Kind.DELETE;
        };
    }

    /** Whether any of them can make a document, so that the database must exist. */
    boolean create();

    /** Whether any of them inserts an {@code _id} that needs an entry in an ID index. */
    default boolean insertsChosenId() {
        return false;
    }

    /** Returns a statement if it is an upsert. */
    default Optional<FilteredWrite> upsert(int index) {
        return Optional.empty();
    }

    /** Where a statement goes. May read, to find out. */
    Route route(int index, Routing routing);

    /** Returns the route of a valid statement that writes at most one document, if its shard is known without a read. */
    default Optional<Route.One> routeToOneShard(int index, Routing routing) {
        try {
            return route(index, routing) instanceof Route.One one ? Optional.of(one) : Optional.empty();
        } catch (CommandException invalid) {
            return Optional.empty();
        }
    }

    /** Locates the documents of the first pending statements together; see {@link IdPicker}. */
    default BatchWindow locateByIds(NavigableSet<Integer> pending, int limit, Routing routing) {
        return BatchWindow.empty();
    }
}
