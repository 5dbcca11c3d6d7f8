package io.ostraka.query.column;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.run.DocumentStream;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** The index keys that one path has in a block of records: all of them if they are few, or else the least and the greatest. Immutable. */
@NullMarked
public final class BlockSummary {
    /** The most heap that a summary takes. */
    public static final int MAX_BYTES = 8 << 10;

    private static final int KEY_OVERHEAD_BYTES = 24;

    /** Matches every filter, and sorts before and after every value. */
    public static final BlockSummary UNKNOWN = new BlockSummary(
            List.of(KeyString.builder().before(), KeyString.builder().after()), false, true);

    private final List<byte[]> keys;
    private final boolean complete;
    private final boolean arrays;

    private BlockSummary(List<byte[]> keys, boolean complete, boolean arrays) {
        this.keys = keys;
        this.complete = complete;
        this.arrays = arrays;
    }

    /** Summarizes a path that has no array positions. */
    public static BlockSummary of(DocumentStream documents, FieldPath path, Runnable checkpoint) {
        IndexKeys extractor = IndexKeys.of(List.of(new IndexField(path, IndexField.Kind.ASCENDING)));
        NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        long bytes = 0;
        boolean arrays = false;
        for (RawDocument document = documents.next(); document != null; document = documents.next()) {
            checkpoint.run();
            RawCursor top = document.find(path.first());
            if (top != null && top.valueSize() > MAX_BYTES / 8) {
                return UNKNOWN;
            }
            IndexKeys.Keys found = extractor.of(document);
            arrays |= found.multikey() != 0;
            for (KeyString key : found.keys()) {
                bytes += keys.add(key.bytes()) ? KEY_OVERHEAD_BYTES + key.bytes().length : 0;
            }
            while (bytes > MAX_BYTES && keys.size() > 2) {
                keys.remove(keys.higher(keys.first()));
            }
        }
        return new BlockSummary(List.copyOf(keys), bytes <= MAX_BYTES, arrays);
    }

    public boolean hasArrays() {
        return arrays;
    }

    /** Whether the block can have a key in one of the ranges. */
    public boolean overlaps(List<IndexKeyRange> ranges) {
        for (IndexKeyRange range : ranges) {
            int next = -1 - Collections.binarySearch(keys, range.low(), Arrays::compareUnsigned);
            if (next < 0
                    || (next < keys.size()
                            && Arrays.compareUnsigned(keys.get(complete ? next : 0), range.high()) < 0)) {
                return true;
            }
        }
        return false;
    }

    /** Returns an ascending key that no document of the block precedes when sorted by the path. */
    public byte[] first(boolean descending) {
        List<byte[]> known = arrays || keys.isEmpty() ? UNKNOWN.keys : keys;
        return descending ? known.getLast() : known.getFirst();
    }

    public long bytes() {
        return keys.stream().mapToLong(key -> KEY_OVERHEAD_BYTES + key.length).sum();
    }
}
