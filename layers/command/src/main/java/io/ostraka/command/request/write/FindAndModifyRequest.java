package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonValue;

/**
 * The arguments of {@code findAndModify}.
 *
 * @param update empty for a removal
 * @param answerNew whether to return the modified document
 */
public record FindAndModifyRequest(
        String database,
        String collection,
        RawDocument query,
        RawDocument sort,
        boolean remove,
        Optional<Modification> update,
        boolean answerNew,
        RawDocument projection,
        boolean upsert,
        Bypass bypass,
        Optional<RawDocument> collation,
        Optional<RawDocument> arrayFilters,
        Optional<BsonValue> hint,
        Optional<RawDocument> let) {
    public FindAndModifyRequest {
        if (remove && update.isPresent()) {
            throw FAILED_TO_PARSE.because("Cannot specify both an update and remove=true");
        }
        if (!remove && update.isEmpty()) {
            throw FAILED_TO_PARSE.because("Either an update or remove=true must be specified");
        }
        if (remove && upsert) {
            throw FAILED_TO_PARSE.because("Cannot specify both upsert=true and remove=true");
        }
        if (remove && answerNew) {
            throw FAILED_TO_PARSE.because(
                    "Cannot specify both new=true and remove=true; 'remove' always returns the deleted document");
        }
    }

    public static FindAndModifyRequest parse(Fields fields) {

        QueryableEncryption.refuse(fields, "encryptionInformation");
        IgnoredOptions.accept(fields, "sampleId");
        IgnoredOptions.accept(fields, "allowShardKeyUpdatesWithoutFullShardKeyInQuery");
        Optional<RawDocument> projection = fields.document("fields");
        return new FindAndModifyRequest(
                fields.database(),
                fields.collection(),
                fields.document("query").orElse(RawDocument.EMPTY),
                fields.document("sort").orElse(RawDocument.EMPTY),
                fields.bool("remove", false),
                fields.has("update") ? Optional.of(Modification.parse(fields, "update")) : Optional.empty(),
                fields.bool("new", false),
                projection.orElse(RawDocument.EMPTY),
                fields.bool("upsert", false),
                Bypass.parse(fields),
                fields.document("collation").filter(collation -> !collation.isEmpty()),
                fields.rawArray("arrayFilters"),
                fields.hint(),
                fields.document("let"));
    }

    public String namespace() {
        return database + "." + collection;
    }
}
