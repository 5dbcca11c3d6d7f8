package io.ostraka.query.index;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.core.memory.ExpansionMeter;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.collation.Collation;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The paths and values of a wildcard. A document within has none of its own, but that of its fields, unless it is empty;
 * an array has those of its elements, at its own path. An array in an array is taken whole.
 *
 * @param always whether a document without any has a key for the sake of other fields
 */
record WildcardKeys(WildcardFields fields, Collation collation, boolean always) implements DerivedKeys {
    /** What stands for a document without any such value: the path, and then the value. */
    private static final BsonValue NOTHING = new BsonMinKey();

    /** Every value repeats the names above it. Paths up to this length are not counted. */
    private static final int ORDINARY_PATH_LENGTH = 128;

    private static final long MAX_PATH_BYTES = Math.max(64 << 20, HeapShare.WILDCARD_PATHS.bytes());

    private static final long PART_HEAP_BYTES = 80;

    /** The part of one path and value. */
    private record At(String path, RawCursor valueOrEmptyArray) implements Part {
        @Override
        public void addTo(KeyStringBuilder key, boolean descending) {
            key.add(new BsonString(path), false);
            if (valueOrEmptyArray == null) {
                key.addUndefined(descending);
            } else {
                key.add(valueOrEmptyArray, descending);
            }
        }
    }

    @Override
    public Parts of(RawDocument document) {
        Walk walk = new Walk();
        walk.document(document, "");
        if (!walk.found.isEmpty()) {
            return new Parts(walk.found, false, false, walk.arrays);
        }
        Part nothing = (key, descending) -> key.add(NOTHING, false).add(NOTHING, descending);
        return new Parts(List.of(nothing), !always, false);
    }

    private final class Walk {
        private final List<Part> found = new ArrayList<>();
        private final ExpansionMeter memory = new ExpansionMeter();
        private long arrays;
        private long pathBytes;

        private void document(RawDocument document, String prefix) {
            RawCursor field = document.cursor();
            while (field.next()) {
                Cancellation.checkBefore(prefix.length() + fields.named().size());
                String path = prefix + field.name();
                if (!field.name().isEmpty() && fields.mayHaveBelow(FieldPath.of(path))) {
                    value(field.copy(), path, false);
                }
            }
        }

        private void value(RawCursor value, String path, boolean element) {
            pathBytes += Math.max(0, path.length() - ORDINARY_PATH_LENGTH);
            if (pathBytes > MAX_PATH_BYTES) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "The wildcard index keys of one document exceed %d bytes. Use shorter field names.",
                        MAX_PATH_BYTES);
            }
            if (value.isDocument() && !value.document().isEmpty()) {
                // Each level keeps its path and the prefix of the next, at up to two bytes per character.
                long held = 4L * Math.max(0, path.length() - ORDINARY_PATH_LENGTH);
                memory.add(held);
                document(value.document(), path + ".");
                memory.add(-held);
            } else if (value.isArray() && !element) {
                array(value, path);
            } else if (fields.has(FieldPath.of(path))) {
                memory.add(PART_HEAP_BYTES);
                found.add(new At(path, collation.fold(value)));
            }
        }

        private void array(RawCursor value, String path) {
            arrays |= ArrayPaths.at(path);
            RawCursor element = value.document().cursor();
            boolean any = false;
            while (element.next()) {
                any = true;
                value(element.copy(), path, true);
            }
            if (!any && fields.has(FieldPath.of(path))) {
                memory.add(PART_HEAP_BYTES);
                found.add(new At(path, null));
            }
        }
    }
}
