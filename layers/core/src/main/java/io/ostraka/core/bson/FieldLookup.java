package io.ostraka.core.bson;

import io.ostraka.core.check.Check;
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

    private static final char REPLACEMENT_CHARACTER = 0xFFFD;

    private final RawDocument root;
    private final byte[] bytes;
    private final Map<Integer, int[]> namesByDocument = new HashMap<>();
    private final Map<Integer, BitSet> nameLengthsByDocument = new HashMap<>();
    private final Map<Integer, FieldLookup> decodedNamesByDocument = new HashMap<>();
    private final Map<Integer, int[]> namesByArray = new HashMap<>();
    private int scans;

    public FieldLookup(RawDocument root) {
        this.root = root;
        bytes = root.array();
    }

    /** Returns the first field of this name, or null. {@code document} must be the root or a part of it. */
    public @Nullable RawCursor find(RawDocument document, String name) {
        if (prefersScan(document)) {
            return document.find(name);
        }
        if (name.indexOf(REPLACEMENT_CHARACTER) < 0) {
            return search(document, name);
        }
        FieldLookup decoded = decodedNamesByDocument.computeIfAbsent(document.offset(), _ -> decodedNames(document));
        RawCursor offset = decoded.search(decoded.root, name);
        return offset == null ? null : document.cursor().seek(offset.int32());
    }

    /** Returns the element at a position that exists. {@code array} must be a part of the root. */
    public RawCursor element(RawDocument array, int position) {
        RawCursor element = array.cursor();
        if (!prefersScan(array)) {
            return element.seek(namesByArray.computeIfAbsent(array.offset(), _ -> nameOffsets(array))[position] - 1);
        }
        for (int i = 0; i <= position; i++) {
            Check.that(element.next(), "an array position exists");
        }
        return element;
    }

    private boolean prefersScan(RawDocument document) {
        return document.size() < MIN_SORTED_BYTES || scans++ < SCANS_BEFORE_SORTING;
    }

    /** Maps names to their elements' offsets if they may be invalid UTF-8, which has other bytes after decoding. */
    private static FieldLookup decodedNames(RawDocument document) {
        RawBuilder offsets = new RawBuilder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (name.indexOf(REPLACEMENT_CHARACTER) >= 0) {
                offsets.put(name, field.elementOffset());
            }
        }
        return new FieldLookup(offsets.build());
    }

    private @Nullable RawCursor search(RawDocument document, String name) {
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
        return low < names.length && compare(names[low], wanted, 0) == 0
                ? document.cursor().seek(names[low] - 1)
                : null;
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

    private static int[] nameOffsets(RawDocument document) {
        IntStream.Builder offsets = IntStream.builder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            offsets.add(field.nameOffset());
        }
        return offsets.build().toArray();
    }

    private int[] sortedNames(RawDocument document) {
        int[] names = nameOffsets(document);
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
