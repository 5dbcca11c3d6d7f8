package io.ostraka.query.index;

import io.ostraka.core.path.FieldPath;
import java.util.stream.IntStream;

/**
 * Which paths of a wildcard index may have arrays, in those bits of its {@code multikey} number that stand for no field: each
 * path has one of 31. Two paths may share one, so that a path may be thought to have an array which has none, never the other
 * way round.
 */
final class ArrayPaths {
    private static final int FIRST = IndexParser.FIELDS_MAX;
    private static final int COUNT = Long.SIZE - 1 - FIRST;

    private ArrayPaths() {}

    /** The bit of a path at which an array lies. */
    static long at(String path) {
        return 1L << FIRST + Math.floorMod(path.hashCode(), COUNT);
    }

    /** Whether any path has an array. */
    static boolean areAny(long multikey) {
        return multikey >>> FIRST != 0;
    }

    /** Whether an array may lie at a path, or on the way to it. */
    static boolean mayBeOn(long multikey, FieldPath path) {
        String text = path.text();
        for (int dot = text.indexOf('.'); dot >= 0; dot = text.indexOf('.', dot + 1)) {
            if ((multikey & at(text.substring(0, dot))) != 0) {
                return true;
            }
        }
        return (multikey & at(text)) != 0;
    }

    /** Returns the flags that an ordered index on this path alone would have. */
    static long asOneField(long multikey, FieldPath path) {
        long arrays = IntStream.rangeClosed(1, path.length())
                .filter(parts -> (multikey & at(path.prefix(parts).text())) != 0)
                .count();
        return arrays == 1 ? 1 | Multikey.NESTING_TRACKED : Math.min(arrays, 1);
    }
}
