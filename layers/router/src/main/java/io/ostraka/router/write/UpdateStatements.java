package io.ostraka.router.write;

import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.request.write.UpdateRequest.Statement;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.types.ObjectId;

/** Updates, routed by what they select; see {@link SelectingRoutes}. */
public final class UpdateStatements implements Statements {
    private final List<Statement> statements;
    private final SelectingRoutes routes;
    private final UpsertDocuments upserts;
    private final Ids ids;

    /** An upsert has the same {@code _id} however often it is routed. Its document can be large, so it is built again. */
    private final Map<Integer, ObjectId> generatedIds = new ConcurrentHashMap<>();

    public UpdateStatements(ClusterServices services, UpdateRequest request, Operation operation) {
        this.statements = request.statements();
        this.ids = services.ids();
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
        AtomicReference<SelectingRoutes.Upsert> built = new AtomicReference<>();
        return routes.of(
                statement,
                index,
                statement.upsert()
                        ? Optional.of(() -> built.updateAndGet(known -> known != null ? known : upsert(index, routing)))
                        : Optional.empty(),
                routing);
    }

    private SelectingRoutes.Upsert upsert(int index, Routing routing) {
        Statement statement = statements.get(index);
        if (statement.supplied().isPresent()) {
            return new SelectingRoutes.Upsert(statement.supplied().get(), statement.raw());
        }
        RawDocument document = upserts.updater(
                        statement.filter(),
                        statement.update(),
                        statement.arrayFilters(),
                        statement.constants(),
                        routing.collation(statement.collation()),
                        () -> generatedIds.computeIfAbsent(index, _ -> ids.documentId()))
                .upsert();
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
