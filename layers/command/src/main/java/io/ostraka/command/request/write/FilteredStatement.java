package io.ostraka.command.request.write;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import org.bson.BsonValue;

/** An update or delete statement. */
public interface FilteredStatement {
    RawDocument raw();

    RawDocument filter();

    /** The order that selects a single document. */
    default Optional<RawDocument> sort() {
        return Optional.empty();
    }

    Optional<RawDocument> collation();

    Optional<BsonValue> hint();

    /** Whether the statement applies to all matching documents. */
    boolean multi();
}
