package io.ostraka.query.join;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.Slots;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Extracts the values on which {@code $lookup} and {@code $graphLookup} join, and builds the filter that finds them. */
@NullMarked
final class JoinValues {
    private JoinValues() {}

    /** Prepares to read the values of a {@code localField}. A row without any joins on null. */
    static Function<PipelineRow, List<BsonValue>> local(FieldPath path, Slots slots) {
        int slot = slots.of(path.first());
        return row -> {
            List<BsonValue> values = below(row.find(slot, path), path);
            return values.isEmpty() ? List.of(BsonNull.VALUE) : values;
        };
    }

    /** All values at a path. A numeric part selects an array element, and an array at the end yields its elements. */
    static List<BsonValue> at(RawDocument document, FieldPath path) {
        return below(document.find(path.first()), path);
    }

    /** Returns the values at a path, given the field that its first part names. */
    private static List<BsonValue> below(@Nullable RawCursor field, FieldPath path) {
        if (field != null && field.valueSize() > MemoryAccount.EXEMPT_BYTES) {
            LongAdder bytes = new LongAdder();
            collect(field, path, 0, found -> bytes.add(Decoding.heapBytes(found)));
            MemoryAccount.current().holdExpansion(Decoding.announce(bytes.sum()));
        }
        List<BsonValue> values = new ArrayList<>();
        collect(field, path, 0, found -> {
            BsonValue value = found.value();
            if (value.isArray()) {
                values.addAll(value.asArray());
            } else if (!Values.isMissing(value)) {
                values.add(value);
            }
        });
        return values;
    }

    private static void collect(@Nullable RawCursor found, FieldPath path, int part, Consumer<RawCursor> values) {
        if (found == null) {
            return;
        }
        if (part == path.length() - 1) {
            values.accept(found);
        } else if (found.isDocument() || (found.isArray() && path.index(part + 1) >= 0)) {
            collect(found.document().find(path.part(part + 1)), path, part + 1, values);
        } else if (found.isArray()) {
            for (RawCursor element = found.document().cursor(); element.next(); ) {
                if (element.isDocument()) {
                    collect(element.document().find(path.part(part + 1)), path, part + 1, values);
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
