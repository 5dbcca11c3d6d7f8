package io.ostraka.node.command.collection;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;

import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.query.value.Values;
import java.util.OptionalLong;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/** Validates the limits of capped collections. */
final class CappedBounds {
    /** One PB. */
    private static final long BYTES_MAX = 1L << 50;

    private static final long DOCUMENTS_MAX = Integer.MAX_VALUE;

    private CappedBounds() {}

    static void checkSize(String field, OptionalLong bytes) {
        if (bytes.isPresent() && bytes.getAsLong() > BYTES_MAX) {
            throw BAD_VALUE.because(
                    "BSON field '%s' value must be <= %d, actual value '%d'", field, BYTES_MAX, bytes.getAsLong());
        }
    }

    static void checkDocuments(String field, OptionalLong documents) {
        if (documents.isPresent() && documents.getAsLong() > DOCUMENTS_MAX) {
            throw BAD_VALUE.because(
                    "max in a capped collection has to be < 2^31 or not set; '%s' is %d", field, documents.getAsLong());
        }
    }

    /** Options of a capped collection with other bounds. */
    static BsonDocument changed(CollectionEntry entry, OptionalLong bytes, OptionalLong documents) {
        if (bytes.isEmpty() && documents.isEmpty()) {
            return entry.options();
        }
        if (entry.capped().isEmpty()) {
            throw INVALID_OPTIONS.because(
                    "option only supported on a capped collection: 'cappedSize' and 'cappedMax'; %s is not capped",
                    entry.namespace());
        }
        if (bytes.isPresent() && bytes.getAsLong() <= 0) {
            throw BAD_VALUE.because(
                    "BSON field 'collMod.cappedSize' value must be >= 1, actual value '%d'", bytes.getAsLong());
        }
        checkSize("collMod.cappedSize", bytes);
        checkDocuments("collMod.cappedMax", documents);
        BsonDocument options = entry.options().clone();
        bytes.ifPresent(size -> options.put("size", Values.integer(size)));
        documents.ifPresent(max -> options.put("max", Values.integer(Math.max(0, max))));
        return options;
    }

    /** Normalizes limits to integers, since some drivers send doubles and a repeated create must compare equal. */
    static BsonDocument whole(BsonDocument options, OptionalLong bytes, OptionalLong documents) {
        bytes.ifPresent(size -> options.put("size", Values.integer(size)));
        documents.ifPresent(max -> options.put("max", Values.integer(Math.max(0, max))));
        return options;
    }

    /** Options of a collection that becomes capped. */
    static BsonDocument capped(BsonDocument before, long bytes) {
        BsonDocument options = new BsonDocument("capped", BsonBoolean.TRUE).append("size", Values.integer(bytes));
        before.forEach(options::putIfAbsent);
        return options;
    }
}
