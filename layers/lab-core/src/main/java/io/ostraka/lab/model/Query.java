package io.ostraka.lab.model;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.analysis.AssignedPaths;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The parts of a read, update or delete that affect routing.
 *
 * @param shape the operation, filter and sort without their values
 * @param sort the sort fields
 * @param modified the paths that an update may change
 * @param multiUpsert whether this is an upsert with {@code multi: true}, which needs the whole shard key
 */
@NullMarked
public record Query(
        String shape,
        boolean write,
        Filter filter,
        List<String> sort,
        Optional<RawDocument> collation,
        Variables variables,
        List<FieldPath> modified,
        boolean multiUpsert) {
    /** Drops the ICU version, which differs between servers and does not affect routing. */
    public static RawDocument portableCollation(BsonDocument collation) {
        BsonDocument copy = new BsonDocument();
        copy.putAll(collation);
        copy.remove("version");
        return RawDocument.of(copy);
    }

    public boolean modifies(FieldPath field) {
        return AssignedPaths.includes(modified, field);
    }
}
