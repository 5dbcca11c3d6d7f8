package io.ostraka.router.write;

import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.FilteredStatement;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.command.request.write.Modification;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.IdHash;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.output.MergeStatements;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.router.plan.RouterQuery;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonObjectId;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A write that selects its documents with a filter: an update or delete statement, or a {@code findAndModify}. All three are
 * routed alike. Not thread-safe.
 */
@NullMarked
final class FilteredWrite {
    private final FilteredStatement statement;
    private final Optional<StatementParser.UpdateSpec> update;
    private final boolean upsert;
    private final StatementParser parser;
    private final Supplier<ObjectId> ids;
    private @Nullable Filter parsedFilter;
    private @Nullable ObjectId generatedId;
    private @Nullable NewDocument newDocument;

    private record NewDocument(Collation collation, RawDocument document) {}

    /** A {@code findAndModify} as a statement, whose raw form is the whole command. */
    private record FindAndModify(FindAndModifyRequest request, RawDocument raw) implements FilteredStatement {
        @Override
        public RawDocument filter() {
            return request.query();
        }

        @Override
        public Optional<RawDocument> sort() {
            return Optional.of(request.sort());
        }

        @Override
        public Optional<RawDocument> collation() {
            return request.collation();
        }

        @Override
        public Optional<BsonValue> hint() {
            return request.hint();
        }

        @Override
        public boolean multi() {
            return false;
        }
    }

    private FilteredWrite(
            FilteredStatement statement,
            Optional<StatementParser.UpdateSpec> update,
            boolean upsert,
            StatementParser parser,
            Supplier<ObjectId> ids) {
        this.statement = statement;
        this.update = update;
        this.upsert = upsert;
        this.parser = parser;
        this.ids = ids;
    }

    static FilteredWrite of(DeleteRequest.Statement statement, StatementParser parser) {
        return new FilteredWrite(statement, Optional.empty(), false, parser, () -> {
            throw new IllegalStateException("A delete inserts no document");
        });
    }

    /** {@code ids} is asked at most once, for the {@code _id} of an upsert that names none. */
    static FilteredWrite of(UpdateRequest.Statement statement, StatementParser parser, Supplier<ObjectId> ids) {
        return new FilteredWrite(
                statement, Optional.of(StatementParser.UpdateSpec.of(statement)), statement.upsert(), parser, ids);
    }

    static FilteredWrite of(
            FindAndModifyRequest request, RawDocument command, StatementParser parser, Supplier<ObjectId> ids) {
        return new FilteredWrite(
                new FindAndModify(request, command),
                request.update()
                        .map(change ->
                                new StatementParser.UpdateSpec(change, request.arrayFilters(), Optional.empty())),
                request.upsert(),
                parser,
                ids);
    }

    FilteredStatement statement() {
        return statement;
    }

    boolean isUpsert() {
        return upsert;
    }

    RouterQuery.Write query() {
        return new RouterQuery.Write(this::filter, statement.collation(), statement.multi(), upsert);
    }

    Filter filter() {
        if (parsedFilter == null) {
            parsedFilter = parser.filter(statement.filter());
        }
        return parsedFilter;
    }

    /** Returns the document that an upsert inserts if nothing matches. Its key selects the shard, so it is built once. */
    RawDocument newDocument(Collation collation) {
        if (newDocument == null || !newDocument.collation().equals(collation)) {
            newDocument = new NewDocument(collation, supplied().orElseGet(() -> build(statement.filter(), collation)));
        }
        return newDocument.document();
    }

    /** Whether this may be an upsert that names the ObjectId or UUID of its new document. It parses nothing, and errs toward true. */
    boolean mayNameGeneratedId(RawDocument request) {
        if (!upsert) {
            return false;
        }
        RawCursor id = statement.filter().find("_id");
        if (id == null || id.isDocument() || id.type() == BsonType.REGULAR_EXPRESSION) {
            RawCursor let = request.find("let");
            return mentionsId(statement.raw()) || (let != null && let.isDocument() && mentionsId(let.document()));
        }
        // If the filter has nothing else, a document with that _id matches wherever it is.
        return !IdHash.isChosen(id) && !hasOneField(statement.filter());
    }

    private static boolean hasOneField(RawDocument document) {
        RawCursor field = document.cursor();
        return field.next() && !field.next();
    }

    private static boolean mentionsId(RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.nameEquals("_id") || ((field.isDocument() || field.isArray()) && mentionsId(field.document()))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the document that an upsert would insert, if the request gave it an ObjectId or UUID as its {@code _id}. */
    Optional<RawDocument> newDocumentWithNamedId() {
        try {
            RawDocument document = newDocument(Collation.SIMPLE);
            RawCursor id = document.find("_id");
            boolean named = id != null
                    && !IdHash.isChosen(id)
                    && (generatedId == null || !new BsonObjectId(generatedId).equals(id.value()));
            return named ? Optional.of(document) : Optional.empty();
        } catch (CommandException invalid) {
            if (invalid.isOverload()) {
                throw invalid;
            }
            return Optional.empty(); // The shard reports the error.
        }
    }

    /** Returns the write with another filter, and without its upsert option. Its sort chooses among the documents of one {@code _id}. */
    RawDocument matching(RawDocument filter) {
        String field = statement instanceof FindAndModify ? "query" : "q";
        return without(Set.of(field, "upsert")).put(field, filter).build();
    }

    /** Returns the upsert in a form that makes a shard insert the {@link #newDocument}. */
    RawDocument inserting(Collation collation) {
        RawDocument document = newDocument(collation);
        if (statement instanceof FindAndModify) {
            return withGeneratedId(document, collation);
        }
        if (supplied().isPresent()) {
            return statement.raw();
        }
        RawBuilder supplying = without(Set.of("c", "upsertSupplied")).openDocument("c");
        update.orElseThrow().constants().ifPresent(supplying::elements);
        if (!(update.orElseThrow().modification() instanceof Modification.Replacement)) {
            supplying.put(MergeStatements.COMPUTED, true);
        }
        return supplying
                .put("new", document)
                .close()
                .put("upsertSupplied", true)
                .build();
    }

    /** Throws the error that a shard would report for an invalid write. For a write that reaches no shard. */
    void validate() {
        var _ = filter();
        var _ = SortPattern.parse(statement.sort().orElse(RawDocument.EMPTY));
        update.ifPresent(parser::validate);
        if (statement instanceof FindAndModify modify) {
            parser.validateProjection(modify.request().projection());
        }
    }

    /**
     * A {@code findAndModify} cannot carry its document, so the shard builds it again. An {@code _id} that the router generated
     * is added to the filter, unless the update would then have another result. In that case the shard generates its own, and
     * hands the document over if another shard owns it.
     */
    private RawDocument withGeneratedId(RawDocument document, Collation collation) {
        if (generatedId == null || !new BsonObjectId(generatedId).equals(document.get("_id"))) {
            return statement.raw();
        }
        RawDocument pinned = new RawBuilder()
                .openArray("$and")
                .put("0", statement.filter())
                .put(
                        "1",
                        new RawBuilder()
                                .put("_id", new BsonObjectId(generatedId))
                                .build())
                .close()
                .build();
        return upserts(pinned, collation, document)
                ? without(Set.of("query")).put("query", pinned).build()
                : statement.raw();
    }

    private boolean upserts(RawDocument filter, Collation collation, RawDocument document) {
        try {
            return build(filter, collation).equals(document);
        } catch (CommandException rejected) {
            if (rejected.isOverload()) {
                throw rejected;
            }
            return false;
        }
    }

    private RawDocument build(RawDocument filter, Collation collation) {
        return parser.updater(filter, update.orElseThrow(), collation, this::generateId)
                .upsert();
    }

    private ObjectId generateId() {
        if (generatedId == null) {
            generatedId = ids.get();
        }
        return generatedId;
    }

    private Optional<RawDocument> supplied() {
        return statement instanceof UpdateRequest.Statement own ? own.supplied() : Optional.empty();
    }

    private RawBuilder without(Set<String> fields) {
        RawBuilder copy = new RawBuilder(statement.raw().size() + 128);
        for (RawCursor field = statement.raw().cursor(); field.next(); ) {
            if (!fields.contains(field.name())) {
                copy.element(field);
            }
        }
        return copy;
    }
}
