package io.ostraka.node.change;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    /** A path that an operator writes. {@code appends} is true if it leaves existing array elements in place. */
    private record Target(List<String> parts, boolean appends, boolean push) {}

    private record Child(BsonValue name, @Nullable RawCursor before, RawCursor after) {}

    private final BsonArray updated = new BsonArray();
    private final BsonArray removed = new BsonArray();
    private final BsonArray truncated = new BsonArray();

    private UpdatedPaths() {}

    /** Compares two versions of a document. {@code operators} is empty for a pipeline update. */
    static BsonDocument between(RawDocument before, RawDocument after, RawDocument operators) {
        UpdatedPaths paths = new UpdatedPaths();
        paths.compareDocuments(new BsonArray(), before, after, targets(operators));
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
        Map<String, RawCursor> remaining = new LinkedHashMap<>();
        for (RawCursor field = before.cursor(); field.next(); ) {
            remaining.putIfAbsent(field.name(), field.copy());
        }
        List<Child> changed = new ArrayList<>();
        boolean sameValues = true;
        boolean moved = false;
        int previousOffset = 0;
        for (RawCursor field = after.cursor(); field.next(); ) {
            RawCursor old = remaining.remove(field.name());
            int offset = old == null ? Integer.MAX_VALUE : old.nameOffset();
            // As in MongoDB, a pipeline sets every field from the first one that is out of order.
            moved |= targets.isEmpty() && offset < previousOffset;
            previousOffset = offset;
            boolean same = old != null && Difference.sameValue(old, field);
            sameValues &= same;
            if (moved || !same) {
                changed.add(new Child(new BsonString(field.name()), moved ? null : old, field.copy()));
            }
        }
        remaining.keySet().forEach(name -> removed.add(extend(path, new BsonString(name))));
        if (sameValues && remaining.isEmpty() && !path.isEmpty()) {
            updated.add(path); // Only the field order changed.
            return;
        }
        compareChildren(path, changed, targets);
    }

    private void compareArrays(BsonArray path, RawDocument before, RawDocument after, List<Target> targets) {
        int depth = path.size();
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
                        && below(targets, depth, name).isEmpty();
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
        compareChildren(path, changed, targets);
    }

    private void compareChildren(BsonArray parent, List<Child> changed, List<Target> targets) {
        for (Child child : changed) {
            BsonArray path = extend(parent, child.name);
            RawCursor before = child.before;
            if (before == null || before.type() != child.after.type() || !(before.isDocument() || before.isArray())) {
                updated.add(path);
                continue;
            }
            List<Target> inner = below(targets, parent.size(), child.name);
            if (inner.stream().anyMatch(target -> target.parts.size() == path.size() && !target.appends)) {
                updated.add(path);
            } else if (before.isDocument()) {
                compareDocuments(path, before.document(), child.after.document(), inner);
            } else {
                compareArrays(path, before.document(), child.after.document(), inner);
            }
        }
    }

    private static List<Target> below(List<Target> targets, int depth, BsonValue name) {
        String text = text(name);
        return targets.stream()
                .filter(target -> target.parts.size() > depth)
                .filter(target -> target.parts.get(depth).equals(text)
                        || (name.isInt32() && target.parts.get(depth).startsWith("$")))
                .toList();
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
