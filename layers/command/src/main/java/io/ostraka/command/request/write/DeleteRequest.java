package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.command.request.RequestLimits;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.WriteScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonValue;

/**
 * {@code delete}.
 *
 * @param statements in order, at least one and at most {@link RequestLimits#WRITE_BATCH}
 */
public record DeleteRequest(
        String database, String collection, List<Statement> statements, boolean ordered, Optional<RawDocument> let) {
    /**
     * One delete statement.
     *
     * @param raw the original, for forwarding
     * @param within the shard key ranges it is restricted to
     */
    public record Statement(
            RawDocument raw,
            RawDocument filter,
            boolean multi,
            Optional<RawDocument> collation,
            Optional<BsonValue> hint,
            Optional<WriteScope> within)
            implements FilteredStatement {
        static Statement parse(Fields fields, RawDocument raw) {
            IgnoredOptions.accept(fields, "sampleId");
            fields.requiredValue("limit");
            long limit = fields.wholeNumber("limit", 0);
            if (limit != 0 && limit != 1) {
                throw FAILED_TO_PARSE.because("The limit field in delete objects must be 0 or 1. Got %d", limit);
            }
            Statement statement = new Statement(
                    raw,
                    fields.requiredDocument("q"),
                    limit == 0,
                    fields.document("collation").filter(collation -> !collation.isEmpty()),
                    fields.hint(),
                    Within.parse(fields));
            fields.refuseUnknown();
            return statement;
        }
    }

    public DeleteRequest {
        statements = List.copyOf(statements);
        Batches.check("delete", "deletes", statements);
    }

    public static DeleteRequest parse(Fields fields) {
        CollectionUuid.parse(fields);
        List<Statement> statements = new ArrayList<>();
        for (RawDocument raw : fields.requiredDocuments("deletes")) {
            statements.add(Statement.parse(fields.nested("deletes", raw), raw));
        }

        QueryableEncryption.refuse(fields, "encryptionInformation");
        return new DeleteRequest(
                fields.database(),
                fields.collection(),
                statements,
                fields.bool("ordered", true),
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
