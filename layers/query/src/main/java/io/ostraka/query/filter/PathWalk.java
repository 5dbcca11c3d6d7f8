package io.ostraka.query.filter;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.ExpansionMeter;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import java.util.HashSet;
import java.util.Set;

/**
 * How a filter's path meets arrays: a path goes through an array into each of its documents, and by position if its
 * next part is a number; at its end an array stands for its elements and for itself.
 */
final class PathWalk {
    private static final int SHORT_PATH_PARTS = 8;
    private static final int VISIT_HEAP_BYTES = 64;

    private PathWalk() {}

    /** A test of one value; null is a missing one. */
    interface CursorTest {
        boolean test(RawCursor valueOrNull);

        /** Whether an array at the path's end is also tested element by element. */
        default boolean looksIntoArrays() {
            return true;
        }

        /** Whether an element selected by its position is searched like the value of a field. */
        default boolean looksIntoPositions() {
            return false;
        }
    }

    /** Visits an array once per path part. Trying each number as a name and as a position would take exponential time. */
    private record Memoized(CursorTest inner, Set<Long> visited, ExpansionMeter meter) implements CursorTest {
        boolean isFirstVisit(RawCursor array, int part) {
            Cancellation.check();
            meter.add(VISIT_HEAP_BYTES);
            return visited.add((long) array.valueOffset() << Integer.SIZE | part);
        }

        @Override
        public boolean test(RawCursor valueOrNull) {
            return inner.test(valueOrNull);
        }

        @Override
        public boolean looksIntoArrays() {
            return inner.looksIntoArrays();
        }

        @Override
        public boolean looksIntoPositions() {
            return inner.looksIntoPositions();
        }
    }

    /** Whether any value at a path passes. */
    static boolean any(RawDocument document, FieldPath path, CursorTest test) {
        return any(document, path, 0, test);
    }

    static boolean any(RawDocument document, FieldPath path, int part, CursorTest test) {
        return at(document.find(path.part(part)), path, part, test);
    }

    /** Whether any value passes, given the field that a part of the path names, or null if that is absent. */
    static boolean at(RawCursor found, FieldPath path, int part, CursorTest test) {
        if (found == null) {
            return test.test(null);
        }
        if (part == path.length() - 1) {
            return atEnd(found, test);
        }
        if (found.isDocument()) {
            return any(found.document(), path, part + 1, test);
        }
        if (!found.isArray()) {
            return test.test(null);
        }
        int position = path.index(part + 1);
        if (position >= 0 && part > SHORT_PATH_PARTS) {
            if (!(test instanceof Memoized memoized)) {
                return at(found, path, part, new Memoized(test, new HashSet<>(), new ExpansionMeter()));
            }
            if (!memoized.isFirstVisit(found, part)) {
                return false;
            }
        }
        RawCursor element = found.document().cursor();
        for (int i = 0; element.next(); i++) {
            if (element.isDocument() && any(element.document(), path, part + 1, test)) {
                return true;
            }
            if (i == position && atPosition(element, path, part + 1, test)) {
                return true;
            }
        }
        return false;
    }

    private static boolean atEnd(RawCursor found, CursorTest test) {
        if (found.isArray() && test.looksIntoArrays()) {
            RawCursor element = found.document().cursor();
            while (element.next()) {
                if (test.test(element)) {
                    return true;
                }
            }
        }
        return test.test(found);
    }

    /** An element selected by its position is tested whole, and a scalar has nothing below it, not even a missing value. */
    private static boolean atPosition(RawCursor element, FieldPath path, int part, CursorTest test) {
        if (test.looksIntoPositions()) {
            return at(element, path, part, test);
        }
        if (part == path.length() - 1) {
            return test.test(element);
        }
        return (element.isDocument() || element.isArray()) && at(element, path, part, test);
    }
}
