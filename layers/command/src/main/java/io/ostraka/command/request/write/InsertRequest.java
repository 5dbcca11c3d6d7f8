package io.ostraka.command.request.write;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.core.bson.RawDocument;
import java.util.List;

/**
 * The arguments of {@code insert}. Document sizes are checked later, because an oversized document fails individually.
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
