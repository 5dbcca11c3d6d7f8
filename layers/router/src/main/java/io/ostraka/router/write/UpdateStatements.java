package io.ostraka.router.write;

import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.request.write.UpdateRequest.Statement;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Updates, routed by what they select; see {@link SelectingRoutes}. */
public final class UpdateStatements implements Statements {
    private final List<Statement> statements;
    private final SelectingRoutes routes;
    private final UpsertDocuments upserts;
    private final Map<Integer, SelectingRoutes.Upsert> made = new ConcurrentHashMap<>();

    public UpdateStatements(ClusterServices services, UpdateRequest request, Operation operation) {
        this.statements = request.statements();
        this.routes = new SelectingRoutes(services, request.let(), operation);
        this.upserts = new UpsertDocuments(services, request.let(), operation);
    }

    @Override
    public String field() {
        return "updates";
    }

    @Override
    public int size() {
        return statements.size();
    }

    @Override
    public boolean create() {
        return statements.stream().anyMatch(Statement::upsert);
    }

    @Override
    public Route route(int index, Routing routing) {
        Statement statement = statements.get(index);
        return routes.of(
                statement,
                index,
                statement.upsert()
                        ? Optional.of(() -> made.computeIfAbsent(index, _ -> upsert(statement, routing)))
                        : Optional.empty(),
                routing);
    }

    /** Made once: the document has the same {@code _id} however often it is routed. */
    private SelectingRoutes.Upsert upsert(Statement statement, Routing routing) {
        if (statement.supplied().isPresent()) {
            return new SelectingRoutes.Upsert(statement.supplied().get(), statement.raw());
        }
        RawDocument document = upserts.of(
                statement.filter(),
                statement.update(),
                statement.arrayFilters(),
                statement.constants(),
                routing.collation(statement.collation()));
        RawBuilder bringing = new RawBuilder(statement.raw().size() + document.size() + 64);
        for (RawCursor field = statement.raw().cursor(); field.next(); ) {
            if (!field.nameEquals("c") && !field.nameEquals("upsertSupplied")) {
                bringing.element(field);
            }
        }
        bringing.openDocument("c");
        statement.constants().ifPresent(bringing::elements);
        return new SelectingRoutes.Upsert(
                document,
                bringing.put("new", document)
                        .close()
                        .put("upsertSupplied", true)
                        .build());
    }
}
