package io.ostraka.router.write;

import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.time.Ids;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** The statements of an {@code update}. */
@NullMarked
final class UpdateStatements implements Statements {
    /** An upsert has the same {@code _id} however often it is routed. Its document can be large, so it is built again. */
    private final Map<Integer, ObjectId> generatedIds = new ConcurrentHashMap<>();

    private final List<UpdateRequest.Statement> statements;
    private final StatementParser parser;
    private final StatementRouter router;
    private final Ids ids;

    UpdateStatements(
            List<UpdateRequest.Statement> statements, StatementParser parser, StatementRouter router, Ids ids) {
        this.statements = statements;
        this.parser = parser;
        this.router = router;
        this.ids = ids;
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
        return statements.stream().anyMatch(UpdateRequest.Statement::upsert);
    }

    @Override
    public Optional<FilteredWrite> upsert(int index) {
        return statements.get(index).upsert() ? Optional.of(write(index)) : Optional.empty();
    }

    private FilteredWrite write(int index) {
        return FilteredWrite.of(
                statements.get(index), parser, () -> generatedIds.computeIfAbsent(index, _ -> ids.documentId()));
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
}
