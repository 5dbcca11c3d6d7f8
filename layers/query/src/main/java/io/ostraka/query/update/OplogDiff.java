package io.ostraka.query.update;

import io.ostraka.core.bson.FieldLookup;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.util.regex.Pattern;
import org.bson.BsonNull;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@code diff} of an oplog entry. For a document, {@code d} lists deleted fields, {@code u} new values,
 * {@code i} appended fields, and {@code s<name>} a nested diff. An array has {@code a: true}, a new length {@code l}, and
 * {@code u<index>} or {@code s<index>}. Names are literal, so a diff cannot be expressed by update operators.
 */
@NullMarked
public final class OplogDiff {
    private static final Pattern POSITION = Pattern.compile("[us](0|[1-9]\\d{0,8})");

    private final FieldLookup stored;
    private final FieldLookup changes;
    private final RawBuilder result;
    private final UpdateMemory memory = new UpdateMemory();

    private OplogDiff(RawDocument document, RawDocument diff) {
        stored = new FieldLookup(document);
        changes = new FieldLookup(diff);
        result = new RawBuilder(document.size() + 64);
    }

    /** Throws if a diff is malformed, also in a part that a document does not reach. */
    public static void validate(RawDocument diff) {
        for (RawCursor part = diff.cursor(); part.next(); ) {
            String name = part.name();
            if (name.equals("d") || name.equals("u") || name.equals("i")) {
                checkSection(part);
            } else if (name.startsWith("s")) {
                validateNested(part);
            } else {
                throw ErrorCode.location(4770503, "An oplog diff has the unknown section '%s'", name);
            }
        }
    }

    private static void validateNested(RawCursor nested) {
        checkSection(nested);
        if (!isForArray(nested.document())) {
            validate(nested.document());
            return;
        }
        for (RawCursor part = nested.document().cursor(); part.next(); ) {
            if (part.nameEquals("l")) {
                if (!part.isNumber()) {
                    throw ErrorCode.TYPE_MISMATCH.because("The array length in an oplog diff must be a number");
                }
                if (part.value().asNumber().intValue() < 0) {
                    throw ErrorCode.BAD_VALUE.because("The array length in an oplog diff must not be negative");
                }
            } else if (!part.nameEquals("a")) {
                if (!POSITION.matcher(part.name()).matches()) {
                    throw ErrorCode.location(4770512, "An oplog diff has the invalid array position '%s'", part.name());
                }
                if (part.name().startsWith("s")) {
                    validateNested(part);
                }
            }
        }
    }

    private static void checkSection(RawCursor part) {
        if (!part.isDocument()) {
            throw ErrorCode.TYPE_MISMATCH.because("Section '%s' of an oplog diff must be an object", part.name());
        }
    }

    private static boolean isForArray(RawDocument diff) {
        return diff.find("a") != null;
    }

    /** Applies a validated diff. As in MongoDB, it also applies to a later version of the document, so replay can repeat. */
    public static RawDocument apply(RawDocument document, RawDocument diff) {

        OplogDiff patch = new OplogDiff(document, diff);
        patch.appendFields(document, diff);
        return patch.result.build();
    }

    private void appendFields(RawDocument document, RawDocument diff) {
        RawDocument deleted = section(diff, "d");
        RawDocument updated = section(diff, "u");
        RawDocument inserted = section(diff, "i");
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            if (changes.find(deleted, name) == null && changes.find(inserted, name) == null) {
                RawCursor value = changes.find(updated, name);
                RawCursor nested = changes.find(diff, "s" + name);
                // A diff refers to the first field of a name.
                if ((value == null && nested == null) || isRepeated(document, field)) {
                    result.element(field);
                } else {
                    append(name, field, value, nested);
                }
            }
        }
        for (RawCursor field = updated.cursor(); field.next(); ) {
            if (stored.find(document, field.name()) == null && changes.find(inserted, field.name()) == null) {
                result.element(field);
            }
        }
        result.elements(inserted);
    }

    private boolean isRepeated(RawDocument document, RawCursor field) {
        RawCursor first = stored.find(document, field.name());
        return first != null && first.nameOffset() != field.nameOffset();
    }

    private static RawDocument section(RawDocument diff, String name) {
        RawCursor section = diff.find(name);
        return section == null ? RawDocument.EMPTY : section.document();
    }

    private void appendElements(RawDocument array, RawDocument diff) {
        int oldLength = array.count();
        int length = newLength(oldLength, diff);
        memory.addElements(oldLength, length);
        RawCursor element = array.cursor();
        for (int i = 0; i < length; i++) {
            String name = Integer.toString(i);
            append(
                    name,
                    element.next() ? element : null,
                    changes.find(diff, "u" + name),
                    changes.find(diff, "s" + name));
        }
    }

    private static int newLength(int oldLength, RawDocument diff) {
        int length = oldLength;
        for (RawCursor part = diff.cursor(); part.next(); ) {
            if (part.nameEquals("l")) {
                return part.value().asNumber().intValue();
            }
            if (!part.nameEquals("a")) {
                length = Math.max(length, Integer.parseInt(part.name().substring(1)) + 1);
            }
        }
        return length;
    }

    /** A missing array element becomes null, and so does a value that has the wrong type for its nested diff. */
    private void append(String name, @Nullable RawCursor old, @Nullable RawCursor value, @Nullable RawCursor nested) {
        if (value != null) {
            result.value(name, value);
        } else if (old != null && nested == null) {
            result.value(name, old);
        } else if (old == null || nested == null) {
            result.put(name, BsonNull.VALUE);
        } else if (old.isArray() && isForArray(nested.document())) {
            result.openArray(name);
            appendElements(old.document(), nested.document());
            result.close();
        } else if (old.isDocument() && !isForArray(nested.document())) {
            result.openDocument(name);
            appendFields(old.document(), nested.document());
            result.close();
        } else {
            result.put(name, BsonNull.VALUE);
        }
        Updater.checkSize(result.size());
    }
}
