package io.ostraka.query.execute;

import io.ostraka.core.key.KeyString;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexKeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Checks keys against the bounds of the fields that a scan's ranges do not enforce, and finds where to seek. Immutable. */
@NullMarked
final class BoundsChecker {
    private static final byte[] BEFORE = KeyString.builder().before();
    private static final byte[] AFTER = KeyString.builder().after();

    private final IndexBounds bounds;
    private final boolean backwards;

    /** By field; empty where there is nothing to check. */
    private final List<List<IndexKeyRange>> ranges = new ArrayList<>();

    BoundsChecker(IndexBounds bounds, boolean backwards) {
        this.bounds = bounds;
        this.backwards = backwards;
        for (int i = 0; isNeeded(bounds) && i < bounds.constrained(); i++) {
            ranges.add(i < bounds.bounded() || bounds.fields().get(i).isAll() ? List.of() : bounds.rangesOf(i));
        }
    }

    static boolean isNeeded(IndexBounds bounds) {
        return bounds.constrained() > bounds.bounded();
    }

    /** Returns null if the key is within the bounds, or else the position from which keys can be again. */
    byte @Nullable [] seekTarget(byte[] key) {
        int start = 0;
        for (int i = 0; i < ranges.size(); i++) {
            if (i > 0) {
                start = KeyString.valueEnd(key, start, bounds.over().get(i - 1).isDescending());
            }
            List<IndexKeyRange> field = ranges.get(i);
            int next = firstEndingAfter(field, key, start);
            if (field.isEmpty()
                    || (next < field.size()
                            && compare(key, start, field.get(next).low()) > 0)) {
                continue;
            }
            if (backwards) {
                return join(key, start, next == 0 ? BEFORE : field.get(next - 1).high());
            }
            return join(
                    key, start, next == field.size() ? AFTER : field.get(next).low());
        }
        return null;
    }

    /** Returns the position beyond all keys that have this key's values in their first {@code fields}. */
    byte[] beyondPrefix(byte[] key, int fields) {
        int end = 0;
        for (int i = 0; i < fields; i++) {
            end = KeyString.valueEnd(key, end, bounds.over().get(i).isDescending());
        }
        return join(key, end, backwards ? BEFORE : AFTER);
    }

    private static int firstEndingAfter(List<IndexKeyRange> field, byte[] key, int start) {
        int low = 0;
        int high = field.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(key, start, field.get(middle).high()) < 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private static int compare(byte[] key, int start, byte[] bound) {
        return Arrays.compareUnsigned(key, start, key.length, bound, 0, bound.length);
    }

    private static byte[] join(byte[] key, int length, byte[] suffix) {
        byte[] target = Arrays.copyOf(key, length + suffix.length);
        System.arraycopy(suffix, 0, target, length, suffix.length);
        return target;
    }
}
