package io.ostraka.core.bson;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds many fields of one document and its subdocuments, where {@link RawDocument#find} would take quadratic time. After a few
 * scans it sorts a document's field offsets by name, which retains four bytes per field. Not thread-safe.
 */
@NullMarked
public final class FieldLookup {
    private static final int SCANS_BEFORE_SORTING = 32;
    private static final int MIN_SORTED_BYTES = 512;
    private static final int LONG_NAME_LENGTH = 64;

    private final byte[] bytes;
    private final Map<Integer, int[]> namesByDocument = new HashMap<>();
    private final Map<Integer, BitSet> nameLengthsByDocument = new HashMap<>();
    private int scans;

    public FieldLookup(RawDocument root) {
        bytes = root.array();
    }

    /** Returns the first field of this name, or null. {@code document} must be the root or a part of it. */
    public @Nullable RawCursor find(RawDocument document, String name) {
        if (document.size() < MIN_SORTED_BYTES || scans++ < SCANS_BEFORE_SORTING) {
            return document.find(name);
        }
        int[] names = namesByDocument.computeIfAbsent(document.offset(), _ -> sortedNames(document));
        byte[] wanted = (name + '\0').getBytes(StandardCharsets.UTF_8);
        int low = 0;
        int high = names.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(names[middle], wanted, 0) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        if (low < names.length && compare(names[low], wanted, 0) == 0) {
            return document.cursor().seek(names[low] - 1);
        }
        // A name that is not valid UTF-8 has other bytes after decoding.
        return name.indexOf(0xFFFD) < 0 ? null : document.find(name);
    }

    /** Finds the field named by the start of a path. Trying every dot of a long path does not copy every prefix. */
    public @Nullable RawCursor findPrefix(RawDocument document, String path, int length) {
        boolean possible = length < LONG_NAME_LENGTH
                || nameLengthsByDocument
                        .computeIfAbsent(document.offset(), _ -> nameLengths(document))
                        .get(length);
        return possible ? find(document, path.substring(0, length)) : null;
    }

    private static BitSet nameLengths(RawDocument document) {
        BitSet lengths = new BitSet();
        for (RawCursor field = document.cursor(); field.next(); ) {
            lengths.set(field.name().length());
        }
        return lengths;
    }

    private int[] sortedNames(RawDocument document) {
        IntStream.Builder offsets = IntStream.builder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            offsets.add(field.nameOffset());
        }
        int[] names = offsets.build().toArray();
        sort(Arrays.copyOf(names, names.length), names, 0, names.length);
        return names;
    }

    /** A stable merge sort into {@code target}; the JDK would box each offset. Both arrays start with equal contents. */
    private void sort(int[] scratch, int[] target, int from, int to) {
        if (to - from < 2) {
            return;
        }
        int middle = (from + to) >>> 1;
        sort(/* scratch= */ target, /* target= */ scratch, from, middle);
        sort(/* scratch= */ target, /* target= */ scratch, middle, to);
        int left = from;
        int right = middle;
        for (int i = from; i < to; i++) {
            boolean takesLeft = right == to || (left < middle && compare(scratch[left], bytes, scratch[right]) <= 0);
            target[i] = scratch[takesLeft ? left++ : right++];
        }
    }

    private int compare(int offset, byte[] other, int otherOffset) {
        int i = 0;
        while (bytes[offset + i] != 0 && bytes[offset + i] == other[otherOffset + i]) {
            i++;
        }
        return bytes[offset + i] - other[otherOffset + i];
    }
}
