package io.ostraka.core.bson;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads values without decoding documents and arrays, which become read-only views of their bytes. A view keeps the
 * whole underlying buffer alive, so a value must be {@linkplain #detach detached} before it is retained.
 */
@NullMarked
public final class Views {
    /** The heap of a view, apart from its bytes. */
    public static final int OVERHEAD_BYTES = 128;

    /** A view remembers its parts from this size, so that reading one repeatedly takes constant time. */
    public static final int LARGE_BYTES = 1 << 10;

    /** A decoded field takes about as long to copy as this many bytes. */
    private static final int BYTES_PER_FIELD = 128;

    private static final int VALUE_BYTES = 16;

    /**
     * The size of a document or array.
     *
     * @param decodedBytes about what MongoDB counts for it towards its memory limits
     * @param depth its levels of nesting, from 1
     */
    public record Extent(long decodedBytes, int depth) {}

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

    static Extent extent(RawDocument container, boolean array) {
        long bytes = VALUE_BYTES;
        int depth = 0;
        for (RawCursor element = container.cursor(); element.next(); ) {
            bytes += array ? 0 : element.nameLength();
            if (element.isDocument() || element.isArray()) {
                Extent inner = extent(element.document(), element.isArray());
                bytes += inner.decodedBytes;
                depth = Math.max(depth, inner.depth);
            } else {
                bytes += Math.max(VALUE_BYTES, (long) element.valueSize() + VALUE_BYTES - Long.BYTES);
            }
        }
        return new Extent(bytes, depth + 1);
    }

    /**
     * Returns a copy of a document that can be changed, and that shares its values. Returns null for a view that is cheaper to copy
     * in encoded form, or whose copy would be encoded differently.
     */
    public static @Nullable BsonDocument shallowCopy(BsonDocument document) {
        return shallowCopy(document, 0);
    }

    /** Like {@link #shallowCopy(BsonDocument)}, for a document that is about to get further shared values of this size. */
    public static @Nullable BsonDocument shallowCopy(BsonDocument document, long addedBytes) {
        int count = document.size();
        if (document instanceof EncodedDocument view) {
            if (view.raw().size() + addedBytes < LARGE_BYTES + (long) BYTES_PER_FIELD * count) {
                return null;
            }
            for (RawCursor field = view.raw().cursor(); field.next(); ) {
                if (RawValues.hasInvalidName(field) || !keepsBytes(field)) {
                    return null;
                }
            }
        }
        BsonDocument copy = new BsonDocument(2 * count);
        copy.putAll(document);
        return copy.size() == count ? copy : null;
    }

    /** Whether the result of {@link #of} is encoded as the value was. */
    public static boolean keepsBytes(RawCursor value) {
        return value.isDocument() || value.isArray() || !RawValues.changesWhenDecoded(value);
    }

    BsonValue remembered(RawCursor part) {
        return partsByOffset.computeIfAbsent(part.valueOffset(), _ -> of(part));
    }

    /** Returns an equal value whose views keep only their own bytes alive. */
    public static BsonValue detach(BsonValue value) {
        if (value instanceof EncodedDocument view) {
            return view.detached();
        }
        if (value instanceof EncodedArray view) {
            return view.detached();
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

    /** Passes each byte array that the views in a value keep alive. */
    public static void forEachBuffer(BsonValue value, Consumer<byte[]> buffers) {
        if (value instanceof EncodedValue view) {
            buffers.accept(view.raw().array());
        } else if (value instanceof BsonArray array) {
            array.forEach(element -> forEachBuffer(element, buffers));
        } else if (value instanceof BsonDocument document) {
            document.values().forEach(field -> forEachBuffer(field, buffers));
        }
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
