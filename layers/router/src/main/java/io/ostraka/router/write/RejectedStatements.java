package io.ostraka.router.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.router.routing.Routing;
import org.jspecify.annotations.NullMarked;

/** Statements that all fail with one write error, without reaching a shard. */
@NullMarked
record RejectedStatements(String field, int size, CommandException error) implements Statements {
    @Override
    public boolean create() {
        return false;
    }

    @Override
    public Route route(int index, Routing routing) {
        return new Route.Refused(error);
    }
}
