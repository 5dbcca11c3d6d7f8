package io.ostraka.query.join;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Extracts the values on which {@code $lookup} and {@code $graphLookup} join, and builds the filter that finds them. */
@NullMarked
final class JoinValues {
    private JoinValues() {}

    /** The values of a {@code localField}. A document without any joins on null. */
    static List<BsonValue> local(RawDocument document, FieldPath path) {
        List<BsonValue> values = at(document, path);
        return values.isEmpty() ? List.of(BsonNull.VALUE) : values;
    }

    /** All values at a path. A numeric part selects an array element, and an array at the end yields its elements. */
    static List<BsonValue> at(RawDocument document, FieldPath path) {
        if (document.size() > MemoryAccount.EXEMPT_BYTES) {
            LongAdder bytes = new LongAdder();
            collect(document, path, 0, found -> bytes.add(Decoding.heapBytes(found)));
            MemoryAccount.current().holdExpansion(Decoding.announce(bytes.sum()));
        }
        List<BsonValue> values = new ArrayList<>();
        collect(document, path, 0, found -> {
            BsonValue value = found.value();
            if (value.isArray()) {
                values.addAll(value.asArray());
            } else if (!Values.isMissing(value)) {
                values.add(value);
            }
        });
        return values;
    }

    private static void collect(RawDocument container, FieldPath path, int part, Consumer<RawCursor> values) {
        RawCursor found = container.find(path.part(part));
        if (found == null) {
            return;
        }
        if (part == path.length() - 1) {
            values.accept(found);
        } else if (found.isDocument() || (found.isArray() && path.index(part + 1) >= 0)) {
            collect(found.document(), path, part + 1, values);
        } else if (found.isArray()) {
            for (RawCursor element = found.document().cursor(); element.next(); ) {
                if (element.isDocument()) {
                    collect(element.document(), path, part + 1, values);
                }
            }
        }
    }

    /** A filter for equality with any of the values. Regular expressions are compared, not matched. */
    static BsonDocument filter(FieldPath path, List<BsonValue> values) {
        if (values.size() == 1) {
            return new BsonDocument(path.text(), new BsonDocument("$eq", values.getFirst()));
        }
        if (values.stream().noneMatch(BsonValue::isRegularExpression)) {
            return new BsonDocument(path.text(), new BsonDocument("$in", new BsonArray(values)));
        }
        return new BsonDocument(
                "$or",
                new BsonArray(values.stream()
                        .map(value -> filter(path, List.of(value)))
                        .toList()));
    }

    /** Whether matching this value is equivalent to comparing keys. */
    static boolean isPlain(BsonValue value) {
        return switch (value.getBsonType()) {
            case NULL, DOUBLE, INT32, INT64, DECIMAL128, STRING, OBJECT_ID, BOOLEAN, DATE_TIME, BINARY, TIMESTAMP ->
                true;
            default -> false;
        };
    }
}
