package io.ostraka.command.request.catalog;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.bson.RawDocument;
import java.util.List;

/**
 * The arguments of {@code createIndexes}.
 *
 * @param indexes the unvalidated specifications
 * @param ignoresUnknown whether unknown index options are dropped
 */
public record CreateIndexesRequest(
        String database, String collection, List<RawDocument> indexes, boolean ignoresUnknown) {
    public CreateIndexesRequest {
        indexes = List.copyOf(indexes);
        if (indexes.isEmpty()) {
            throw BAD_VALUE.because("Must specify at least one index to create");
        }
    }

    public static CreateIndexesRequest parse(Fields fields) {
        CollectionUuid.parse(fields);
        IgnoredOptions.accept(fields, "commitQuorum"); // an index is ready on all members in the same log entry
        IgnoredOptions.accept(fields, "v");
        return new CreateIndexesRequest(
                fields.database(),
                fields.collection(),
                fields.requiredDocuments("indexes"),
                fields.bool("ignoreUnknownIndexOptions", false));
    }

    public String namespace() {
        return database + "." + collection;
    }
}
