package io.ostraka.router.write;

import io.ostraka.router.routing.Routing;
import java.util.Optional;

/** The statements of one write command. */
public interface Statements {
    /** The field, or document sequence, they came in. */
    String field();

    int size();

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
}
