package io.ostraka.node.migration;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.CollectionEntry;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * A cloned document, and its position among those of all donors of a resharding.
 *
 * @param key the order key in the copy, the {@code _id}, and the donor's index; every member computes the same one
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
public record SortedDocument(byte[] key, RawDocument document) {
    /** Creates the key for a collection that has a record order. */
    public static SortedDocument of(CollectionEntry copy, RawDocument document, int donor) {
        byte[] order = copy.order().orElseThrow().keyOf(document).bytes();
        RawCursor value = document.find("_id");
        byte[] id = value == null
                ? new byte[0]
                : KeyString.builder().add(value, false).build().bytes();
        return new SortedDocument(
                ByteBuffer.allocate(order.length + id.length + Integer.BYTES)
                        .put(order)
                        .put(id)
                        .putInt(donor)
                        .array(),
                document);
    }

    int donor() {
        return ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES);
    }
}
