package io.ostraka.wire.request;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.command.Fields;
import java.util.List;

/**
 * {@code insert}.
 *
 * @param documents at least one and at most {@link RequestLimits#WRITE_BATCH}, as sent; the size of each is checked per
 *     document by who inserts, since a too large one fails alone
 */
public record InsertRequest(
        String database, String collection, List<RawDocument> documents, boolean ordered, Bypass bypass) {
    public InsertRequest {
        documents = List.copyOf(documents);
        Batches.check("insert", "documents", documents);
    }

    public static InsertRequest parse(Fields fields) {
        CollectionUuid.parse(fields);
        QueryableEncryption.refuse(fields, "encryptionInformation");
        return new InsertRequest(
                fields.database(),
                fields.collection(),
                fields.requiredDocuments("documents"),
                fields.bool("ordered", true),
                Bypass.parse(fields));
    }

    public String namespace() {
        return database + "." + collection;
    }
}
