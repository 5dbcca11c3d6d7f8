package io.ostraka.router.write;

import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The statements of a {@code delete}. */
@NullMarked
final class DeleteStatements implements Statements {
    private final List<DeleteRequest.Statement> statements;
    private final StatementParser parser;
    private final StatementRouter router;

    DeleteStatements(List<DeleteRequest.Statement> statements, StatementParser parser, StatementRouter router) {
        this.statements = statements;
        this.parser = parser;
        this.router = router;
    }

    @Override
    public String field() {
        return "deletes";
    }

    @Override
    public int size() {
        return statements.size();
    }

    @Override
    public boolean create() {
        return false;
    }

    @Override
    public Route route(int index, Routing routing) {
        FilteredWrite write = write(index);
        return router.route(write, index, router.plan(write, routing));
    }

    @Override
    public Optional<Route.One> routeToOneShard(int index, Routing routing) {
        return router.routeToOneShard(write(index), routing);
    }

    @Override
    public BatchWindow locateByIds(NavigableSet<Integer> pending, int limit, Routing routing) {
        return router.locateByIds(this::write, pending, limit, routing);
    }

    private FilteredWrite write(int index) {
        return FilteredWrite.of(statements.get(index), parser);
    }
}
