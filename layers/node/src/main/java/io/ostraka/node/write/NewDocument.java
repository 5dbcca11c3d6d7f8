package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.DOLLAR_PREFIXED_FIELD_NAME;
import static io.ostraka.core.error.ErrorCode.INVALID_ID_FIELD;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Ids;
import java.util.function.LongSupplier;
import org.bson.BsonObjectId;
import org.bson.BsonTimestamp;

/** A client's document made ready to be stored: {@code _id} first, made if it is missing; empty timestamps filled. */
public final class NewDocument {
    /** The largest document a client may store. */
    public static final int MAX_BYTES = 16 << 20;

    private static final byte TIMESTAMP = 0x11;

    private NewDocument() {}

    /**
     * @param timestamp gives the leader's reading, for top-level timestamps of zero
     * @throws io.ostraka.core.error.CommandException 15, 53, 2 or 52
     */
    static RawDocument prepare(RawDocument document, Ids ids, LongSupplier timestamp) {
        return prepare(document, MAX_BYTES, ids, timestamp);
    }

    static RawDocument prepare(RawDocument document, int maxBytes, Ids ids, LongSupplier timestamp) {
        checkSize(document, maxBytes);
        BsonCheck.depth(document, BsonCheck.MAX_DEPTH);
        RawCursor cursor = document.cursor();
        RawCursor id = document.find("_id");
        if (id != null) {
            checkId(id);
            checkOnlyId(id.copy());
        }
        boolean idFirst = cursor.next() && cursor.nameEquals("_id");
        if (idFirst && !hasEmptyTimestamp(document)) {
            return document;
        }
        RawBuilder builder = new RawBuilder(document.size() + 24);
        if (id == null) {
            builder.put("_id", new BsonObjectId(ids.documentId()));
        } else {
            builder.element(id);
        }
        boolean idSeen = false;
        cursor = document.cursor();
        while (cursor.next()) {
            if (cursor.nameEquals("_id") && !idSeen) {
                idSeen = true;
            } else {
                put(builder, cursor, timestamp);
            }
        }
        return builder.build();
    }

    /** The same document with its empty top-level timestamps filled. */
    static RawDocument dated(RawDocument document, LongSupplier timestamp) {
        if (!hasEmptyTimestamp(document)) {
            return document;
        }
        RawBuilder builder = new RawBuilder(document.size());
        RawCursor cursor = document.cursor();
        while (cursor.next()) {
            put(builder, cursor, timestamp);
        }
        return builder.build();
    }

    private static void put(RawBuilder builder, RawCursor cursor, LongSupplier timestamp) {
        if (isEmptyTimestamp(cursor)) {
            builder.put(cursor.name(), new BsonTimestamp(timestamp.getAsLong()));
        } else {
            builder.element(cursor);
        }
    }

    public static void checkSize(RawDocument document, int maxBytes) {
        if (document.size() > maxBytes) {
            throw BAD_VALUE.because(
                    "object to insert too large. size in bytes: %d, max size: %d", document.size(), maxBytes);
        }
    }

    /** What {@code _id} may be. */
    static void checkId(RawCursor id) {
        switch (id.type()) {
            case ARRAY -> throw INVALID_ID_FIELD.because("The '_id' value cannot be of type array");
            case REGULAR_EXPRESSION -> throw INVALID_ID_FIELD.because("The '_id' value cannot be of type regex");
            case UNDEFINED -> throw INVALID_ID_FIELD.because("The '_id' value cannot be of type undefined");
            case DOCUMENT -> {
                RawCursor inner = id.document().cursor();
                while (inner.next()) {
                    if (inner.nameLength() > 0
                            && inner.array()[inner.nameOffset()] == '$'
                            && !FieldPath.isReferencePart(inner.name())) {
                        throw DOLLAR_PREFIXED_FIELD_NAME.because(
                                "_id fields may not contain '$'-prefixed fields: %s is not valid for storage.",
                                inner.name());
                    }
                }
            }
            default -> {}
        }
        // Routers and global indexes select documents by their decoded _id.
        if (RawValues.changesWhenDecoded(id)) {
            throw INVALID_ID_FIELD.because(
                    "The '_id' value cannot contain unsorted regular expression options, or invalid UTF-8 outside of a string");
        }
    }

    private static boolean hasEmptyTimestamp(RawDocument document) {
        RawCursor cursor = document.cursor();
        while (cursor.next()) {
            if (isEmptyTimestamp(cursor)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isEmptyTimestamp(RawCursor cursor) {
        return cursor.typeByte() == TIMESTAMP && cursor.int64() == 0 && !cursor.nameEquals("_id");
    }

    private static void checkOnlyId(RawCursor field) {
        while (field.next()) {
            if (field.nameEquals("_id")) {
                throw BAD_VALUE.because("can't have multiple _id fields in one document");
            }
        }
    }
}
