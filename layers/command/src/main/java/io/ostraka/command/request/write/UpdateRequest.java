package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.command.request.RequestLimits;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.WriteScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonValue;

/**
 * {@code update}.
 *
 * @param statements in order, at least one and at most {@link RequestLimits#WRITE_BATCH}
 */
public record UpdateRequest(
        String database,
        String collection,
        List<Statement> statements,
        boolean ordered,
        Bypass bypass,
        Optional<RawDocument> let) {
    /**
     * One update statement.
     *
     * @param raw the original, for forwarding
     * @param constants the statement's variables
     * @param upsertSupplied whether an upsert inserts the variable {@code new} unchanged
     * @param within the shard key ranges it is restricted to
     */
    public record Statement(
            RawDocument raw,
            RawDocument filter,
            Modification update,
            boolean upsert,
            boolean multi,
            Optional<RawDocument> collation,
            Optional<RawDocument> arrayFilters,
            Optional<BsonValue> hint,
            Optional<RawDocument> constants,
            boolean upsertSupplied,
            Optional<RawDocument> sort,
            Optional<WriteScope> within)
            implements FilteredStatement {
        /** The document supplied for an upsert. */
        public Optional<RawDocument> supplied() {
            return constants
                    .filter(_ -> upsertSupplied)
                    .map(values -> values.find("new"))
                    .filter(RawCursor::isDocument)
                    .map(RawCursor::document);
        }

        static Statement parse(Fields fields, RawDocument raw) {
            IgnoredOptions.accept(fields, "sampleId");
            IgnoredOptions.accept(fields, "allowShardKeyUpdatesWithoutFullShardKeyInQuery");
            Statement statement = new Statement(
                    raw,
                    fields.requiredDocument("q"),
                    Modification.parse(fields, "u"),
                    fields.bool("upsert", false),
                    fields.bool("multi", false),
                    fields.document("collation").filter(collation -> !collation.isEmpty()),
                    fields.rawArray("arrayFilters"),
                    fields.hint(),
                    fields.document("c"),
                    fields.bool("upsertSupplied", false),
                    fields.document("sort").filter(sort -> !sort.isEmpty()),
                    Within.parse(fields));
            fields.refuseUnknown();
            if (statement.upsertSupplied && statement.supplied().isEmpty()) {
                throw FAILED_TO_PARSE.because("the parameter 'upsertSupplied' needs the document 'c.new'");
            }
            if (statement.multi && statement.sort.isPresent()) {
                throw FAILED_TO_PARSE.because("Cannot specify sort with multi=true");
            }
            return statement;
        }
    }

    public UpdateRequest {
        statements = List.copyOf(statements);
        Batches.check("update", "updates", statements);
    }

    public static UpdateRequest parse(Fields fields) {
        CollectionUuid.parse(fields);
        List<Statement> statements = new ArrayList<>();
        for (RawDocument raw : fields.requiredDocuments("updates")) {
            statements.add(Statement.parse(fields.nested("updates", raw), raw));
        }

        QueryableEncryption.refuse(fields, "encryptionInformation");
        return new UpdateRequest(
                fields.database(),
                fields.collection(),
                statements,
                fields.bool("ordered", true),
                Bypass.parse(fields),
                fields.document("let"));
    }

    /** Whether a statement can write several documents. */
    public boolean hasMulti() {
        for (Statement statement : statements) {
            if (statement.multi()) {
                return true;
            }
        }
        return false;
    }

    public String namespace() {
        return database + "." + collection;
    }
}
