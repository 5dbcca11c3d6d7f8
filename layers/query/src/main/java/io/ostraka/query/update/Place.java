package io.ostraka.query.update;

import static io.ostraka.core.error.ErrorCode.CANNOT_BACKFILL_ARRAY;
import static io.ostraka.core.error.ErrorCode.PATH_NOT_VIABLE;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.value.Values;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;

/** One path in a document that is being changed: read, written, or removed. */
final class Place {
    /** Nulls that a position past an array's end may bring. */
    private static final int BACKFILL_MAX = 1_500_000;

    private final BsonDocument root;
    private final FieldPath path;
    private final UpdateMemory memory;

    Place(BsonDocument root, FieldPath path, UpdateMemory memory) {
        this.memory = memory;
        this.root = root;
        this.path = path;
    }

    FieldPath path() {
        return path;
    }

    /** The value there, or missing. */
    BsonValue get() {
        BsonValue here = root;
        for (int i = 0; i < path.length() && here != null; i++) {
            here = step(here, i);
        }
        return here == null ? Values.MISSING : here;
    }

    private BsonValue step(BsonValue here, int part) {
        if (here.isDocument()) {
            return here.asDocument().get(path.part(part));
        }
        if (here.isArray()) {
            int index = position(path, part);
            return index >= 0 && index < here.asArray().size() ? here.asArray().get(index) : null;
        }
        return null;
    }

    /** Puts a value there, with the documents on the way to it. */
    void set(BsonValue value) {
        BsonValue here = root;
        for (int i = 0; i < path.length() - 1; i++) {
            BsonValue next = step(here, i);
            if (next == null) {
                memory.addContainer();
                next = new BsonDocument();
                put(here, i, next);
            }
            here = next;
        }
        put(here, path.length() - 1, value);
    }

    private void put(BsonValue here, int part, BsonValue value) {
        if (here.isDocument()) {
            if (here.asDocument().put(path.part(part), value) == null) {
                memory.addField(path.part(part));
            }
            return;
        }
        int index = position(path, part);
        if (!here.isArray() || index < 0) {
            throw PATH_NOT_VIABLE.because(
                    "Cannot create field '%s' in element {%s: %s}",
                    path.part(part), part == 0 ? "" : path.part(part - 1), Values.show(here));
        }
        BsonArray array = here.asArray();
        if (index - array.size() > BACKFILL_MAX) {
            throw CANNOT_BACKFILL_ARRAY.because("can't backfill more than %d elements", BACKFILL_MAX);
        }
        memory.addElements(array.size(), index + 1);
        while (array.size() <= index) {
            array.add(BsonNull.VALUE);
        }
        array.set(index, value);
    }

    /** Removes what is there; an element of an array becomes null, so that the others keep their positions. */
    void remove() {
        BsonValue here = root;
        for (int i = 0; i < path.length() - 1 && here != null; i++) {
            here = step(here, i);
        }
        int last = path.length() - 1;
        if (here != null && here.isDocument()) {
            here.asDocument().remove(path.last());
        } else if (here != null && here.isArray() && step(here, last) != null) {
            here.asArray().set(position(path, last), BsonNull.VALUE);
        }
    }

    /** Whether the path goes through an array. */
    boolean crossesArray() {
        BsonValue here = root;
        for (int i = 0; i < path.length() && here != null; i++) {
            if (here.isArray()) {
                return true;
            }
            here = step(here, i);
        }
        return false;
    }

    /** Rejects a path that leads into a scalar, or into an array by something other than a position. */
    void checkViable() {
        BsonValue here = root;
        for (int i = 0; i < path.length() && here != null; i++) {
            if (!here.isDocument() && !(here.isArray() && position(path, i) >= 0)) {
                throw PATH_NOT_VIABLE.because(
                        "Cannot use the part (%s) of (%s) to traverse the element ({%s: %s})",
                        path.part(i), path, path.part(i - 1), Values.show(here));
            }
            here = step(here, i);
        }
    }

    /** The part as an array position, or -1. Unlike filters, updates allow leading zeros. */
    static int position(FieldPath path, int part) {
        if (path.index(part) >= 0 || !path.part(part).matches("\\d{1,18}")) {
            return path.index(part);
        }
        return (int) Math.min(Integer.MAX_VALUE, Long.parseLong(path.part(part)));
    }
}
