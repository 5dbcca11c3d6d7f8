package io.ostraka.node.change;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Computes the paths that a change event reports for an update inside documents or arrays. A value that an operator
 * assigned is reported whole, even if only a part of it differs. A path is stored as an array of field names and array
 * positions, because names can contain dots and digits.
 */
@NullMarked
public final class UpdatedPaths {
    /** The field of a {@link Difference} that holds these paths. It is absent if only top-level values changed. */
    public static final String FIELD = "p";

    public static final String UPDATED = "s";
    public static final String REMOVED = "r";
    public static final String TRUNCATED = "t";

    /** An array with more changed elements is reported whole, which limits the size of the oplog entry. */
    private static final int MAX_CHANGED_ELEMENTS = 1_000;

    private static final int PART_OVERHEAD_BYTES = 8;

    // The sizes of the parts of an oplog diff.
    private static final int EMPTY_DOCUMENT_BYTES = 5;
    private static final int ELEMENT_BYTES = 2;
    private static final int SECTION_BYTES = ELEMENT_BYTES + 1 + EMPTY_DOCUMENT_BYTES;
    private static final int ARRAY_MARK_BYTES = 4;
    private static final int ARRAY_LENGTH_BYTES = 7;

    /** A path that an operator writes. {@code appends} is true if it leaves existing array elements in place. */
    private record Target(List<String> parts, boolean appends, boolean push) {}

    private record Child(BsonValue name, @Nullable RawCursor before, RawCursor after) {}

    private final BsonArray updated = new BsonArray();
    private final BsonArray removed = new BsonArray();
    private final BsonArray truncated = new BsonArray();

    private final boolean descends;
    private final FieldLookup oldFields;
    private final FieldLookup newFields;
    private long nestedPathBytes;

    /** The size of MongoDB's oplog diff for the value compared last. A pipeline update reports a value whole unless that is less. */
    private long diffBytes;

    private UpdatedPaths(RawDocument before, RawDocument after, boolean descends) {
        this.descends = descends;
        oldFields = new FieldLookup(before);
        newFields = new FieldLookup(after);
    }

    /** Compares two versions of a document. {@code operators} is empty for a pipeline update. */
    static BsonDocument between(RawDocument before, RawDocument after, RawDocument operators) {
        UpdatedPaths paths = new UpdatedPaths(before, after, /* descends= */ true);
        paths.compareDocuments(new BsonArray(), before, after, targets(operators));
        if (operators.isEmpty() && paths.diffBytes >= after.size()) {
            // MongoDB reports a replacement here, so consumers never see nested paths or truncated arrays.
            paths = new UpdatedPaths(before, after, /* descends= */ false);
            paths.compareDocuments(new BsonArray(), before, after, List.of());
        }
        return new BsonDocument(UPDATED, paths.updated)
                .append(REMOVED, paths.removed)
                .append(TRUNCATED, paths.truncated);
    }

    private static List<Target> targets(RawDocument operators) {
        List<Target> targets = new ArrayList<>();
        for (RawCursor operator = operators.cursor(); operator.next(); ) {
            if (!operator.isDocument() || operator.nameEquals("$setOnInsert")) {
                continue;
            }
            for (RawCursor field = operator.document().cursor(); field.next(); ) {
                String path = operator.nameEquals("$rename") ? field.string() : field.name();
                boolean sorts = field.isDocument() && field.document().find("$sort") != null;
                boolean appends = operator.nameEquals("$addToSet") || (operator.nameEquals("$push") && !sorts);
                targets.add(new Target(List.of(path.split("\\.", -1)), appends, operator.nameEquals("$push")));
            }
        }
        return targets;
    }

    private void compareDocuments(BsonArray path, RawDocument before, RawDocument after, List<Target> targets) {
        List<Child> changed = new ArrayList<>();
        boolean sameValues = true;
        boolean moved = false;
        int previousOffset = 0;
        RawCursor parallel = before.cursor();
        boolean sameNames = true;
        for (RawCursor field = after.cursor(); field.next(); ) {
            boolean hasOld = parallel.next();
            boolean inPlace = hasOld && Difference.sameName(parallel, field);
            sameNames &= inPlace || !hasOld;
            RawCursor old = inPlace ? parallel : oldFields.find(before, field.name());
            int offset = old == null ? Integer.MAX_VALUE : old.nameOffset();
            // As in MongoDB, a pipeline sets every field from the first one that is out of order.
            moved |= targets.isEmpty() && offset < previousOffset;
            previousOffset = offset;
            boolean same = old != null && Difference.sameValue(old, field);
            sameValues &= same;
            if (moved || !same) {
                if (!reservePath(path, field)) {
                    updated.add(path);
                    return;
                }
                // A path leads to the first field of a name, so it cannot descend into a repeated one.
                RawCursor first = newFields.find(after, field.name());
                boolean repeated = first != null && first.nameOffset() != field.nameOffset();
                changed.add(new Child(
                        new BsonString(field.name()),
                        moved || repeated || old == null ? null : old.copy(),
                        field.copy()));
            }
        }
        Set<String> remaining = new LinkedHashSet<>();
        for (RawCursor field = sameNames ? parallel : before.cursor(); field.next(); ) {
            if (newFields.find(after, field.name()) == null
                    && remaining.add(field.name())
                    && !reservePath(path, field)) {
                updated.add(path);
                return;
            }
        }
        remaining.forEach(name -> removed.add(extend(path, new BsonString(name))));
        if (sameValues && changed.isEmpty() && remaining.isEmpty() && !path.isEmpty()) {
            updated.add(path); // Only the field order changed.
            return;
        }
        long removedBytes = remaining.stream()
                .mapToLong(name -> ELEMENT_BYTES + name.getBytes(StandardCharsets.UTF_8).length + 1L)
                .sum();
        diffBytes = EMPTY_DOCUMENT_BYTES
                + (remaining.isEmpty() ? 0 : SECTION_BYTES + removedBytes)
                + compareChildren(path, changed, targets);
    }

    private void compareArrays(BsonArray path, RawDocument before, RawDocument after, List<Target> targets) {
        int depth = path.size();
        Map<String, List<Target>> byName = byPart(targets, depth);
        boolean assigned = targets.stream().anyMatch(target -> target.parts.size() == depth);
        List<Child> changed = new ArrayList<>();
        RawCursor old = before.cursor();
        boolean hasOld = old.next();
        int position = 0;
        for (RawCursor element = after.cursor(); element.next(); position++) {
            if (!hasOld || !Difference.sameValue(old, element)) {
                if ((assigned && hasOld) || changed.size() == MAX_CHANGED_ELEMENTS) {
                    updated.add(path);
                    return;
                }
                BsonInt32 name = new BsonInt32(position);
                boolean padding = !hasOld
                        && !assigned
                        && !targets.isEmpty()
                        && element.type() == BsonType.NULL
                        && below(byName, name).isEmpty();
                if (!padding && !reservePath(path, element)) {
                    updated.add(path);
                    return;
                }
                if (!padding) {
                    changed.add(new Child(name, hasOld ? old.copy() : null, element.copy()));
                }
            }
            hasOld = hasOld && old.next();
        }
        if (assigned && (hasOld || (before.isEmpty() && targets.stream().anyMatch(Target::push)))) {
            updated.add(path);
            return;
        }
        if (!assigned
                && targets.stream().anyMatch(target -> target.parts.get(depth).startsWith("$["))) {
            if (changed.size() > 1) {
                updated.add(path);
                return;
            }
            // With $[], MongoDB descends only into an array of one element.
            if (changed.size() == 1
                    && position > 1
                    && targets.stream()
                            .anyMatch(target -> target.parts.get(depth).equals("$[]"))) {
                updated.add(extend(path, changed.getFirst().name));
                return;
            }
        }
        if (hasOld) {
            truncated.add(path);
        }
        diffBytes = EMPTY_DOCUMENT_BYTES
                + ARRAY_MARK_BYTES
                + (hasOld ? ARRAY_LENGTH_BYTES : 0)
                + compareChildren(path, changed, targets);
    }

    /** Returns false if the parent must be reported whole, because nested paths have reached their limit. */
    private boolean reservePath(BsonArray parent, RawCursor child) {
        if (parent.isEmpty()) {
            return true;
        }
        nestedPathBytes += child.nameLength();
        for (BsonValue part : parent) {
            nestedPathBytes += text(part).length() + PART_OVERHEAD_BYTES;
        }
        return nestedPathBytes <= Difference.MAX_NESTED_PATH_BYTES;
    }

    /** Returns the bytes that the children add to the diff of their parent. */
    private long compareChildren(BsonArray parent, List<Child> changed, List<Target> targets) {
        Map<String, List<Target>> byName = byPart(targets, parent.size());
        long bytes = 0;
        boolean hasUpdates = false;
        boolean hasInserts = false;
        for (Child child : changed) {
            BsonArray path = extend(parent, child.name);
            bytes += ELEMENT_BYTES + child.after.nameLength();
            if (descend(path, child, below(byName, child.name), targets.isEmpty())) {
                bytes += 1 + diffBytes;
                continue;
            }
            updated.add(path);
            bytes += child.after.valueSize() + (child.name.isInt32() ? 1 : 0);
            hasUpdates |= child.name.isString() && child.before != null;
            hasInserts |= child.name.isString() && child.before == null;
        }
        return bytes + (hasUpdates ? SECTION_BYTES : 0) + (hasInserts ? SECTION_BYTES : 0);
    }

    /** Reports the changes inside a value, or returns false if it is to be reported whole. */
    private boolean descend(BsonArray path, Child child, List<Target> targets, boolean pipeline) {
        RawCursor before = child.before;
        if (!descends
                || before == null
                || before.type() != child.after.type()
                || !(before.isDocument() || before.isArray())
                || targets.stream().anyMatch(target -> target.parts.size() == path.size() && !target.appends)) {
            return false;
        }
        List<BsonArray> lists = List.of(updated, removed, truncated);
        int[] sizes = {updated.size(), removed.size(), truncated.size()};
        diffBytes = child.after.valueSize(); // Stays if the comparison reports the value whole.
        if (before.isDocument()) {
            compareDocuments(path, before.document(), child.after.document(), targets);
        } else {
            compareArrays(path, before.document(), child.after.document(), targets);
        }
        if (!pipeline || diffBytes < child.after.valueSize()) {
            return true;
        }
        for (int i = 0; i < sizes.length; i++) {
            lists.get(i).subList(sizes[i], lists.get(i).size()).clear();
        }
        return false;
    }

    /** Groups targets by their part at this depth. All positional operators are filed under {@code $}. */
    private static Map<String, List<Target>> byPart(List<Target> targets, int depth) {
        Map<String, List<Target>> groups = new HashMap<>();
        for (Target target : targets) {
            if (target.parts.size() > depth) {
                String part = target.parts.get(depth);
                groups.computeIfAbsent(part.startsWith("$[") ? "$" : part, _ -> new ArrayList<>())
                        .add(target);
            }
        }
        return groups;
    }

    private static List<Target> below(Map<String, List<Target>> byName, BsonValue name) {
        List<Target> found = new ArrayList<>(byName.getOrDefault(text(name), List.of()));
        if (name.isInt32()) {
            found.addAll(byName.getOrDefault("$", List.of()));
        }
        return found;
    }

    /** Returns a field name or array position as it appears in a dotted path. */
    public static String text(BsonValue part) {
        return part.isString()
                ? part.asString().getValue()
                : Integer.toString(part.asInt32().getValue());
    }

    private static BsonArray extend(BsonArray path, BsonValue part) {
        BsonArray longer = new BsonArray(path);
        longer.add(part);
        return longer;
    }
}
