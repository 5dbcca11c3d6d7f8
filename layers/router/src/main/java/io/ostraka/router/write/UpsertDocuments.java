package io.ostraka.router.write;

import io.ostraka.command.request.write.Modification;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.update.Update;
import io.ostraka.query.update.UpdateContext;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.query.update.Updater;
import io.ostraka.router.gather.ClusterServices;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.types.ObjectId;

/**
 * The documents that upserts make where nothing matches: made here, as their keys say on which shard they belong, with an
 * {@code _id} where nothing names one.
 */
public final class UpsertDocuments {
    private final RunContext context;
    private final ClusterServices services;
    private final Variables variables;

    /** @param let the command's variables */
    public UpsertDocuments(ClusterServices services, Optional<RawDocument> let, Operation operation) {
        this.services = services;
        this.context = services.context(operation);
        this.variables = Variables.of(let, context);
    }

    /** @param constants variables of the statement alone */
    public RawDocument of(
            RawDocument filter,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Optional<RawDocument> constants,
            Collation collation) {
        return updater(filter, modification, arrayFilters, constants, collation).upsert();
    }

    /** The update itself, for documents that are at hand here. */
    public Updater updater(
            RawDocument filter,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Optional<RawDocument> constants,
            Collation collation) {
        return updater(filter, modification, arrayFilters, constants, collation, services.ids()::documentId);
    }

    Updater updater(
            RawDocument filter,
            Modification modification,
            Optional<RawDocument> arrayFilters,
            Optional<RawDocument> constants,
            Collation collation,
            Supplier<ObjectId> ids) {
        Variables all = constants.map(more -> variables.with(more.toBson())).orElse(variables);
        Update update = switch (modification) {
            case Modification.Operators(var operators) -> UpdateParser.parse(operators, documents(arrayFilters), all);
            case Modification.Replacement(var document) -> UpdateParser.parse(document, documents(arrayFilters), all);
            case Modification.Pipeline(var stages) -> UpdateParser.parsePipeline(stages, all);
        };
        return Updater.of(
                update, FilterParser.parseQuery(filter, all), new UpdateContext(context.with(collation), ids));
    }

    private static List<RawDocument> documents(Optional<RawDocument> array) {
        List<RawDocument> documents = new ArrayList<>();
        array.ifPresent(all -> {
            for (RawCursor each = all.cursor(); each.next(); ) {
                documents.add(each.document());
            }
        });
        return documents;
    }
}
