package io.ostraka.router.write;

import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.router.routing.Routing;
import java.util.List;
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
        FilteredWrite write = FilteredWrite.of(statements.get(index), parser);
        return router.route(write, index, router.plan(write, routing));
    }
}
