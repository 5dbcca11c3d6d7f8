package io.ostraka.node.write;

import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.IndexEntry;
import java.util.List;
import java.util.Set;

/**
 * The keys of one document in one index.
 *
 * @param index the index
 * @param keys at least one, unless the index leaves the document out; several where it holds arrays
 * @param multikey bit i is set where an array lies on the path of field i
 * @param orderKeyBytes the length of the order key that each entry repeats, if there are several entries
 */
public record DocumentKeys(IndexEntry index, Set<KeyString> keys, long multikey, int orderKeyBytes) {
    /** About what an entry adds to its key in a proposal. */
    private static final long ENTRY_BYTES = 24;

    public DocumentKeys(IndexEntry index, Set<KeyString> keys, long multikey) {
        this(index, keys, multikey, 0);
    }

    /** The size of the index entries, which can far exceed that of their document. */
    public long bytes() {
        long total = 0;
        for (KeyString key : keys) {
            total += ENTRY_BYTES + orderKeyBytes + key.bytes().length;
        }
        return total;
    }

    public static long bytes(List<DocumentKeys> indexes) {
        long total = 0;
        for (DocumentKeys index : indexes) {
            total += index.bytes();
        }
        return total;
    }
}
