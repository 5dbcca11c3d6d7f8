package io.ostraka.lab.model;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A document reduced to the values that can be part of a shard key.
 *
 * @param bytes the BSON size of the original
 */
@NullMarked
public record SampledDocument(RawDocument fields, int bytes) {
    /** Returns the value at a path, or BSON null if it is missing. */
    public BsonValue get(FieldPath path) {
        RawCursor value = path.find(fields);
        return value == null ? BsonNull.VALUE : value.value();
    }
}
