package io.ostraka.security.access;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.util.HashSet;
import java.util.Set;
import org.bson.BsonBoolean;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Rejects repeated fields where authorization reads a request, because the command might read the other occurrence. */
@NullMarked
final class Unambiguous {
    private Unambiguous() {}

    static RawDocument document(RawDocument document) {
        check(document, Set.of());
        return document;
    }

    static void command(Fields fields) {
        check(fields.body(), fields.sequenceNames());
    }

    private static void check(RawDocument document, Set<String> sequences) {
        Set<String> names = new HashSet<>(sequences);
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (!names.add(field.name())) {
                throw ErrorCode.location(40413, "BSON field '%s' is a duplicate field", field.name());
            }
        }
    }

    /** Whether any parser could read a flag as true. */
    static boolean mayBeSet(RawDocument document, String flag) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.nameEquals(flag)) {
                BsonValue value = field.value();
                if (!value.isNull() && !value.equals(BsonBoolean.FALSE) && !value.equals(new BsonInt32(0))) {
                    return true;
                }
            }
        }
        return false;
    }
}
