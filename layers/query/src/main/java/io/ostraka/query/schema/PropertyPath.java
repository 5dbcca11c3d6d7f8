package io.ostraka.query.schema;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Cancellation;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The values that a dotted property name reaches. Arrays are searched along the path, but not at its end. */
@NullMarked
record PropertyPath(RawDocument document, String name) {

    /** Whether the document has a field with exactly this name, or a value at the path. */
    boolean exists() {
        return document.find(name) != null || anyMatch(_ -> true);
    }

    /** Tests the values at the path. A name without dots has none. */
    boolean anyMatch(Predicate<RawCursor> test) {
        return name.indexOf('.') >= 0 && inField(document, 0, test);
    }

    private boolean inField(RawDocument parent, int from, Predicate<RawCursor> test) {
        int dot = name.indexOf('.', from);
        RawCursor value = parent.find(name.substring(from, dot < 0 ? name.length() : dot));
        if (value == null) {
            return false;
        }
        if (dot < 0) {
            return test.test(value);
        }
        if (value.isArray()) {
            // Each numeric part is tried as a name and as a position, which can take exponential time.
            Cancellation.check();
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                if (element.isDocument() && inField(element.document(), dot + 1, test)) {
                    return true;
                }
            }
        }
        return (value.isDocument() || value.isArray()) && inField(value.document(), dot + 1, test);
    }
}
