package io.ostraka.node.local;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.Difference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The {@code o} of an update: the new document where it was replaced, else
 * {@code {$v: 2, diff: {d: {removed: false}, u: {changed: value}, i: {new: value}, sfield: {...}}}}.
 */
final class UpdateEntry {
    /** Changes within one document; those of documents within it by their fields. */
    private final List<String> removed = new ArrayList<>();

    private final Map<String, RawCursor> changed = new LinkedHashMap<>();
    private final Map<String, RawCursor> fresh = new LinkedHashMap<>();
    private final Map<String, UpdateEntry> within = new LinkedHashMap<>();

    private final FieldLookup fields;

    private UpdateEntry(FieldLookup fields) {
        this.fields = fields;
    }

    /**
     * @param paths of fields that changed, see {@link Difference}
     * @param after the document after the update
     */
    static RawDocument of(RawDocument paths, RawDocument after) {
        if (paths.find("replace") != null || paths.find(Difference.INEXACT) != null) {
            return after;
        }
        UpdateEntry entry = new UpdateEntry(new FieldLookup(after));
        Set<String> isNew = new HashSet<>(texts(paths, "n"));
        texts(paths, "s").forEach(path -> entry.set(path, after, isNew.contains(path)));
        texts(paths, "r").forEach(path -> entry.remove(path, after));
        return new RawBuilder(256).put("$v", 2).put("diff", entry.diff()).build();
    }

    private static List<String> texts(RawDocument paths, String name) {
        List<String> all = new ArrayList<>();
        RawCursor list = paths.find(name);
        if (list != null) {
            RawCursor each = list.document().cursor();
            while (each.next()) {
                all.add(each.string());
            }
        }
        return all;
    }

    private void set(String path, RawDocument document, boolean isNew) {
        RawCursor whole = fields.find(document, path);
        if (whole != null && !isNested(path, document)) {
            (isNew ? fresh : changed).put(path, whole);
            return;
        }
        // In the entries of earlier releases, a name can contain dots.
        for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
            RawCursor outer = fields.findPrefix(document, path, dot);
            if (outer != null && outer.isDocument()) {
                inside(path.substring(0, dot)).set(path.substring(dot + 1), outer.document(), isNew);
                return;
            }
        }
    }

    /** Whether a path exists when each of its dots separates two names. */
    private boolean isNested(String path, RawDocument document) {
        RawDocument parent = document;
        int start = 0;
        for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', start)) {
            RawCursor child = fields.find(parent, path.substring(start, dot));
            if (child == null || !child.isDocument()) {
                return false;
            }
            parent = child.document();
            start = dot + 1;
        }
        return start > 0 && fields.find(parent, path.substring(start)) != null;
    }

    private void remove(String path, RawDocument document) {
        for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
            RawCursor outer = fields.findPrefix(document, path, dot);
            if (outer != null && outer.isDocument()) {
                inside(path.substring(0, dot)).remove(path.substring(dot + 1), outer.document());
                return;
            }
        }
        removed.add(path);
    }

    private UpdateEntry inside(String field) {
        return within.computeIfAbsent(field, _ -> new UpdateEntry(fields));
    }

    private RawDocument diff() {
        RawBuilder diff = new RawBuilder(128);
        if (!removed.isEmpty()) {
            diff.openDocument("d");
            removed.forEach(name -> diff.put(name, false));
            diff.close();
        }
        put(diff, "u", changed);
        put(diff, "i", fresh);
        within.forEach((name, entry) -> diff.put("s" + name, entry.diff()));
        return diff.build();
    }

    private static void put(RawBuilder diff, String section, Map<String, RawCursor> values) {
        if (!values.isEmpty()) {
            diff.openDocument(section);
            values.forEach(diff::value);
            diff.close();
        }
    }
}
