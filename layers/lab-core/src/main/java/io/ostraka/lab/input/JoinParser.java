package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.Query;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.router.target.JoinFilters;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.jspecify.annotations.NullMarked;

/** Turns the joins of a logged aggregation into queries on the collections that they read. */
@NullMarked
final class JoinParser {
    record ForeignRead(String collection, Query query, int bytes) {}

    private JoinParser() {}

    static List<ForeignRead> parse(LogReader.Statement statement) {
        if (statement.truncated()) {
            return List.of();
        }
        return JoinFilters.of(statement.collection(), statement.body().getArray("pipeline", new BsonArray())).stream()
                .map(filter -> {
                    // The router runs all joins of a transaction.
                    Join join = new Join(
                            filter.source(),
                            filter.localField().filter(_ -> !statement.command().containsKey("autocommit")),
                            filter.fields());
                    String shape = filter.stage() + " in " + Formats.name(filter.source()) + " "
                            + QueryParser.shape(filter.example());
                    Query query = new Query(
                            shape.intern(),
                            false,
                            FilterParser.parse(filter.constants(), Variables.NONE),
                            List.of(),
                            Optional.empty(),
                            Variables.NONE,
                            List.of(),
                            false,
                            Query.Assignments.NONE,
                            Optional.of(join));
                    return new ForeignRead(
                            filter.collection(),
                            query,
                            RawDocument.of(filter.example()).size() + shape.length());
                })
                .toList();
    }
}
