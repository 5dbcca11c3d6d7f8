package io.ostraka.query.index;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds the paths at which two versions of a document differ. The paths omit array positions, as those of an index do. */
@NullMarked
public final class ChangedPaths {
    private static final int MAX_PATHS = 100;

    /** A deeper change is reported at its ancestor, because each level compares the same bytes again. */
    private static final int MAX_DEPTH = 8;

    private static final int MAX_NAME_BYTES = 256;

    private final Set<FieldPath> paths = new HashSet<>();
    private boolean unknown;

    private ChangedPaths() {}

    /** Returns paths that cover every difference, or empty if there are too many or a changed name cannot be part of a path. */
    public static Optional<Set<FieldPath>> between(RawDocument before, RawDocument after) {
        ChangedPaths changes = new ChangedPaths();
        changes.compareFields(before, after, "", 1);
        return changes.unknown ? Optional.empty() : Optional.of(changes.paths);
    }

    /** Pairs the fields in order. One that has moved counts as removed and added. */
    private void compareFields(RawDocument before, RawDocument after, String prefix, int depth) {
        RawCursor old = before.cursor();
        RawCursor next = after.cursor();
        boolean hasNext = next.next();
        while (!unknown && old.next()) {
            if (hasNext && isIdentical(old, next)) {
                hasNext = next.next();
            } else if (hasNext && next.nameEquals(old.name())) {
                compareValues(old, next, path(prefix, old), depth);
                hasNext = next.next();
            } else {
                add(path(prefix, old));
            }
        }
        for (; !unknown && hasNext; hasNext = next.next()) {
            add(path(prefix, next));
        }
    }

    private void compareValues(RawCursor old, RawCursor next, String path, int depth) {
        if (depth < MAX_DEPTH && hasFields(old) && hasFields(next)) {
            compareFields(old.document(), next.document(), path + ".", depth + 1);
        } else if (depth < MAX_DEPTH && old.isArray() && next.isArray()) {
            compareElements(old.document().cursor(), next.document().cursor(), path, depth + 1);
        } else {
            add(path);
        }
    }

    private void compareElements(RawCursor old, RawCursor next, String path, int depth) {
        while (!unknown && old.next()) {
            if (!next.next()) {
                add(path);
                return;
            }
            if (!isIdentical(old, next)) {
                if (!hasFields(old) || !hasFields(next)) {
                    add(path);
                    return;
                }
                compareFields(old.document(), next.document(), path + ".", depth);
            }
        }
        if (next.next()) {
            add(path);
        }
    }

    /** An empty document is a value of its own in a wildcard index. */
    private static boolean hasFields(RawCursor value) {
        return value.isDocument() && !value.document().isEmpty();
    }

    private static boolean isIdentical(RawCursor one, RawCursor other) {
        return Arrays.equals(
                one.array(),
                one.elementOffset(),
                one.elementOffset() + one.elementSize(),
                other.array(),
                other.elementOffset(),
                other.elementOffset() + other.elementSize());
    }

    private String path(String prefix, RawCursor field) {
        String name = field.nameLength() > MAX_NAME_BYTES ? "" : field.name();
        unknown |= name.isEmpty() || name.contains(".");
        return prefix + name;
    }

    private void add(String path) {
        if (!unknown) {
            paths.add(FieldPath.of(path));
            unknown = paths.size() > MAX_PATHS;
        }
    }
}
