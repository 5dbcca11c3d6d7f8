package io.ostraka.core.bson;

import java.util.HashMap;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Reads values without decoding documents and arrays, which become read-only views of their bytes. A view keeps the
 * whole underlying buffer alive, so a value must be {@linkplain #detach detached} before it is retained.
 */
@NullMarked
public final class Views {
    /** The heap of a view, apart from its bytes. */
    public static final int OVERHEAD_BYTES = 128;

    /** A view remembers its parts from this size, so that reading one repeatedly takes constant time. */
    static final int LARGE_BYTES = 1 << 10;

    private final Map<Integer, BsonValue> partsByOffset = new HashMap<>();

    Views() {}

    /** Returns a view of a document or array, or any other value decoded. */
    public static BsonValue of(RawCursor value) {
        return value.isDocument()
                ? new EncodedDocument(value.document())
                : value.isArray() ? new EncodedArray(value.document()) : value.decode();
    }

    /** Returns a view of a document, without its metadata. */
    public static BsonDocument of(RawDocument document) {
        return new EncodedDocument(RawDocument.at(document.array(), document.offset()));
    }

    static long partsHeapBytes(RawDocument container, long bytesPerName) {
        long total = 0;
        for (RawCursor part = container.cursor(); part.next(); ) {
            total += bytesPerName + (part.isDocument() || part.isArray() ? OVERHEAD_BYTES : Decoding.heapBytes(part));
        }
        return total;
    }

    BsonValue remembered(RawCursor part) {
        return partsByOffset.computeIfAbsent(part.valueOffset(), _ -> of(part));
    }

    /** Returns an equal value whose views keep only their own bytes alive. */
    public static BsonValue detach(BsonValue value) {
        if (value instanceof EncodedDocument view) {
            return new EncodedDocument(view.raw().compact());
        }
        if (value instanceof EncodedArray view) {
            return new EncodedArray(view.raw().compact());
        }
        if (!hasViews(value)) {
            return value;
        }
        if (value instanceof BsonArray array) {
            BsonArray copy = new BsonArray(array.size());
            array.forEach(element -> copy.add(detach(element)));
            return copy;
        }
        BsonDocument copy = new BsonDocument();
        value.asDocument().forEach((name, field) -> copy.put(name, detach(field)));
        return copy;
    }

    private static boolean hasViews(BsonValue value) {
        if (value instanceof BsonArray || value instanceof BsonDocument) {
            if (value instanceof EncodedValue) {
                return true;
            }
            for (BsonValue part : value instanceof BsonArray array
                    ? array
                    : value.asDocument().values()) {
                if (hasViews(part)) {
                    return true;
                }
            }
        }
        return false;
    }
}
