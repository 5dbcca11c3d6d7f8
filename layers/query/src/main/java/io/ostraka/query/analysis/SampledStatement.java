package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A document of {@code $listSampledQueries}, parsed as far as routing needs.
 *
 * @param command the command's name; a {@code bulkWrite} operation counts as an update or delete
 * @param replacement the new document of a replacement that selects by {@code _id} and is no upsert
 */
@NullMarked
record SampledStatement(
        String command,
        Filter filter,
        Collation collation,
        boolean multi,
        List<FieldPath> assigned,
        Optional<RawDocument> replacement) {
    static SampledStatement parse(BsonDocument sample, BsonDocument defaultCollation, RunContext context) {
        String name = sample.getString("cmdName").getValue();
        BsonDocument command = sample.getDocument("cmd");
        BsonDocument statement =
                first(command, "updates", "deletes", "ops") instanceof BsonArray batch && !batch.isEmpty()
                        ? batch.getFirst().asDocument()
                        : command;
        Filter filter = FilterParser.parseQuery(
                RawDocument.of(first(statement, "filter", "query", "q").asDocument()),
                Variables.of(first(command, "let").asDocument(), context));
        BsonDocument collation = first(statement, "collation").asDocument();
        BsonValue update = first(statement, "u", "updateMods", "update");
        boolean replacesById = AssignedPaths.isReplacement(update)
                && !name.equals("findAndModify")
                && !BsonBoolean.TRUE.equals(statement.get("upsert"))
                && FilterBounds.equalities(filter).containsKey(FieldPath.of("_id"));
        return new SampledStatement(
                name.equals("bulkWrite") ? statement.getFirstKey() : name,
                filter,
                Collation.parse(collation.isEmpty() ? defaultCollation : collation),
                BsonBoolean.TRUE.equals(statement.get("multi"))
                        || statement.getNumber("limit", new BsonInt32(1)).intValue() == 0,
                AssignedPaths.of(update, filter),
                replacesById ? Optional.of(RawDocument.of(update.asDocument())) : Optional.empty());
    }

    private static BsonValue first(BsonDocument document, String... names) {
        return Stream.of(names)
                .map(name -> document.get(name, BsonNull.VALUE))
                .filter(value -> !value.isNull())
                .findFirst()
                .orElseGet(BsonDocument::new);
    }
}
