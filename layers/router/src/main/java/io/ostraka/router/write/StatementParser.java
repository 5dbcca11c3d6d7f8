package io.ostraka.router.write;

import io.ostraka.command.request.write.Modification;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.update.Update;
import io.ostraka.query.update.UpdateContext;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.query.update.Updater;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Parses the filters and updates of one write command, for the work that the router does in place of a shard. */
@NullMarked
public final class StatementParser {
    private final RunContext context;
    private final Variables variables;

    /** Evaluates the command's {@code let}. */
    public StatementParser(Optional<RawDocument> let, RunContext context) {
        this.context = context;
        this.variables = Variables.of(let, context);
    }

    /**
     * The update of a statement.
     *
     * @param constants the statement's own variables
     */
    public record UpdateSpec(
            Modification modification, Optional<RawDocument> arrayFilters, Optional<RawDocument> constants) {
        public static UpdateSpec of(UpdateRequest.Statement statement) {
            return new UpdateSpec(statement.update(), statement.arrayFilters(), statement.constants());
        }
    }

    public Filter filter(RawDocument filter) {
        return FilterParser.parseQuery(filter, variables);
    }

    /** Compiles an update. {@code ids} supplies the {@code _id} of an upsert that names none. */
    public Updater updater(RawDocument filter, UpdateSpec spec, Collation collation, Supplier<ObjectId> ids) {
        Variables all = variables(spec);
        return Updater.of(
                parse(spec, all),
                FilterParser.parseQuery(filter, all),
                new UpdateContext(context.with(collation), ids));
    }

    void validate(UpdateSpec spec) {
        var _ = parse(spec, variables(spec));
    }

    void validateProjection(RawDocument projection) {
        if (!projection.isEmpty()) {
            var _ = Projection.parseFind(projection, variables);
        }
    }

    private Variables variables(UpdateSpec spec) {
        return spec.constants()
                .map(constants -> variables.with(constants.toBson()))
                .orElse(variables);
    }

    private static Update parse(UpdateSpec spec, Variables variables) {
        List<RawDocument> arrayFilters = new ArrayList<>();
        for (RawCursor each = spec.arrayFilters().orElse(RawDocument.EMPTY).cursor(); each.next(); ) {
            arrayFilters.add(each.document());
        }
        return switch (spec.modification()) {
            case Modification.Operators(var operators) -> UpdateParser.parse(operators, arrayFilters, variables);
            case Modification.Replacement(var document) -> UpdateParser.parse(document, arrayFilters, variables);
            case Modification.Pipeline(var stages) -> UpdateParser.parsePipeline(stages, variables);
        };
    }
}
