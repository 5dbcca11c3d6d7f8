package io.ostraka.router.write;

import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.DeleteRequest.Statement;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;

/** Deletions, routed by what they select; see {@link SelectingRoutes}. */
public final class DeleteStatements implements Statements {
    private final List<Statement> statements;
    private final SelectingRoutes routes;

    public DeleteStatements(ClusterServices services, DeleteRequest request, Operation operation) {
        this.statements = request.statements();
        this.routes = new SelectingRoutes(services, request.let(), operation);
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
        return routes.of(statements.get(index), index, Optional.empty(), routing);
    }
}
