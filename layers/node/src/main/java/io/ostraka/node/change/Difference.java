package io.ostraka.node.change;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Which fields an update has changed, by their paths: {@code {s: [ set, … ], r: [ removed, … ], n: [ new among the set, … ]?}}. Their values stand in the
 * document after. Goes into documents, not into arrays. A replacement has none.
 */
public final class Difference {
    /** Of a document put in place of another. */
    public static final RawDocument REPLACEMENT =
            new RawBuilder(24).put("replace", true).build();

    /**
     * Present if the paths cannot express the change: top-level fields changed their order, or a name in a path contains a
     * dot. A reordered subdocument is set whole.
     */
    public static final String INEXACT = "o";

    /** Each nested path repeats its parents' names. Beyond this total, further subdocuments and arrays are set whole. */
    static final int MAX_NESTED_PATH_BYTES = 1 << 20;

    /** A short pipeline can move or remove every field, so its update of a wider document counts as a replacement. */
    private static final int MAX_PIPELINE_FIELDS = 100_000;

    private final List<String> set = new ArrayList<>();
    private final List<String> removed = new ArrayList<>();
    private final List<String> fresh = new ArrayList<>();

    private boolean nested;
    private boolean dottedName;

    private long nestedPathBytes;
    private final FieldLookup oldFields;
    private final FieldLookup newFields;

    private Difference(RawDocument before, RawDocument after) {
        oldFields = new FieldLookup(before);
        newFields = new FieldLookup(after);
    }

    /** The paths that differ. */
    public static RawDocument between(RawDocument before, RawDocument after, RawDocument operators) {
        if (operators.isEmpty() && Math.max(before.count(), after.count()) > MAX_PIPELINE_FIELDS) {
            return REPLACEMENT;
        }
        Difference difference = new Difference(before, after);
        RawBuilder builder = new RawBuilder(64);
        boolean inexact = !difference.walk("", before, after) || difference.dottedName;
        if (inexact) {
            builder.put(INEXACT, true);
        }
        put(builder, "s", difference.set);
        put(builder, "r", difference.removed);
        if (!difference.fresh.isEmpty()) {
            put(builder, "n", difference.fresh);
        }
        if (difference.nested || inexact) {
            builder.put(UpdatedPaths.FIELD, UpdatedPaths.between(before, after, operators));
        }
        return builder.build();
    }

    /** Whether an update with this difference can have changed one of the paths. */
    public static boolean mayChange(RawDocument difference, List<String> paths) {
        return difference.equals(REPLACEMENT)
                || Stream.of("s", "r")
                        .flatMap(list -> difference.get(list).asArray().stream())
                        .map(changed -> changed.asString().getValue() + ".")
                        .anyMatch(changed -> paths.stream()
                                .map(path -> path + ".")
                                .anyMatch(path -> path.startsWith(changed) || changed.startsWith(path)));
    }

    private static void put(RawBuilder builder, String name, List<String> paths) {
        builder.openArray(name);
        for (int i = 0; i < paths.size(); i++) {
            builder.put(Integer.toString(i), paths.get(i));
        }
        builder.close();
    }

    private void walkInto(String path, RawDocument before, RawDocument after) {
        int setCount = set.size();
        int removedCount = removed.size();
        int freshCount = fresh.size();
        // The walk finds nothing if only a repeated field name was removed.
        if (!walk(path + ".", before, after) || (set.size() == setCount && removed.size() == removedCount)) {
            set.subList(setCount, set.size()).clear();
            removed.subList(removedCount, removed.size()).clear();
            fresh.subList(freshCount, fresh.size()).clear();
            set.add(path);
        }
    }

    /** Returns false if paths cannot describe the change: fields moved, or nested paths exceed their limit. */
    private boolean walk(String prefix, RawDocument before, RawDocument after) {
        boolean ordered = true;
        boolean sameNames = true;
        int previousOffset = 0;
        RawCursor old = before.cursor();
        boolean inStep = old.next();
        RawCursor now = after.cursor();
        while (now.next()) {
            // Most fields stand where they stood; only from the first that does not are they looked for.
            boolean inPlace = inStep && sameName(old, now);
            sameNames &= inPlace || !inStep;
            RawCursor had = inPlace ? old : oldFields.find(before, now.name());
            boolean changed = had == null || !sameValue(had, now);
            if (changed && !reservePath(prefix, now)) {
                return false;
            }
            int offset = had == null ? Integer.MAX_VALUE : had.nameOffset();
            ordered &= offset >= previousOffset;
            previousOffset = offset;
            if (had == null) {
                set.add(prefix + now.name());
                fresh.add(prefix + now.name());
            } else if (changed) {
                nested |= had.type() == now.type() && (now.isDocument() || now.isArray());
                if (had.isDocument() && now.isDocument()) {
                    walkInto(prefix + now.name(), had.document(), now.document());
                } else {
                    set.add(prefix + now.name());
                }
            }
            inStep = inStep && old.next();
        }
        if (sameNames && !inStep) {
            return ordered;
        }
        old = before.cursor();
        while (old.next()) {
            if (newFields.find(after, old.name()) == null) {
                if (!reservePath(prefix, old)) {
                    return false;
                }
                removed.add(prefix + old.name());
            }
        }
        return ordered;
    }

    private boolean reservePath(String prefix, RawCursor field) {
        dottedName |= field.name().contains(".");
        if (prefix.isEmpty()) {
            return true;
        }
        nestedPathBytes += prefix.length() + field.nameLength();
        return nestedPathBytes <= MAX_NESTED_PATH_BYTES;
    }

    static boolean sameName(RawCursor one, RawCursor other) {
        return Arrays.equals(
                one.array(),
                one.nameOffset(),
                one.nameOffset() + one.nameLength(),
                other.array(),
                other.nameOffset(),
                other.nameOffset() + other.nameLength());
    }

    static boolean sameValue(RawCursor one, RawCursor other) {
        return one.typeByte() == other.typeByte()
                && Arrays.equals(
                        one.array(),
                        one.valueOffset(),
                        one.valueOffset() + one.valueSize(),
                        other.array(),
                        other.valueOffset(),
                        other.valueOffset() + other.valueSize());
    }
}
