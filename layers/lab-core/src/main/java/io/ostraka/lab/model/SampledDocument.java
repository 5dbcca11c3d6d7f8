package io.ostraka.lab.model;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import org.bson.BsonDocument;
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
    /** Longer paths are not analyzed. Each path repeats the names of its parents, so a document's size does not limit their total. */
    public static final int MAX_PATH_LENGTH = 1_024;

    /** Returns the value at a path, or BSON null if it is missing. */
    public BsonValue get(FieldPath path) {
        RawCursor value = path.find(fields);
        return value == null ? BsonNull.VALUE : value.value();
    }

    /** Returns a copy with another value at a path. */
    public SampledDocument with(FieldPath path, BsonValue value) {
        BsonDocument copy = fields.toBson();
        put(copy, path.text(), value);
        return new SampledDocument(RawDocument.of(copy), bytes);
    }

    /** Stores a value at a dotted path, and creates the documents on the way. */
    public static void put(BsonDocument document, String path, BsonValue value) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            document.put(path, value);
            return;
        }
        String name = path.substring(0, dot);
        if (!document.isDocument(name)) {
            document.put(name, new BsonDocument());
        }
        put(document.getDocument(name), path.substring(dot + 1), value);
    }
}
