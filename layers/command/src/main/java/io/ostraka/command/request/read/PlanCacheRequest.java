package io.ostraka.command.request.read;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonValue;

/** The arguments of the plan cache commands. Query, sort, projection and collation identify a query shape. */
public record PlanCacheRequest(
        String database,
        String collection,
        Optional<RawDocument> query,
        Optional<RawDocument> sort,
        Optional<RawDocument> projection,
        Optional<RawDocument> collation,
        Optional<BsonArray> indexes) {
    private static BsonArray array(BsonValue value) {
        if (!value.isArray()) {
            throw BAD_VALUE.because("required field indexes must be an array");
        }
        return value.asArray();
    }

    public static PlanCacheRequest parse(Fields fields) {
        return new PlanCacheRequest(
                fields.database(),
                fields.collection(),
                fields.document("query"),
                fields.document("sort"),
                fields.document("projection"),
                fields.document("collation"),
                fields.value("indexes").map(PlanCacheRequest::array));
    }
}
