package io.ostraka.query.value;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.column.Column;
import org.bson.BsonDateTime;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Decodes single values of a column. */
@NullMarked
public final class ColumnValues {
    private ColumnValues() {}

    /** Returns a row's value, which may be missing. */
    public static BsonValue get(Column column, int row) {
        long code = column.codes()[row];
        return switch (column.types()[row]) {
            case Column.DOUBLE -> new BsonDouble(Double.longBitsToDouble(code));
            case Column.INT32 -> new BsonInt32((int) code);
            case Column.INT64 -> new BsonInt64(code);
            case Column.DATE -> new BsonDateTime(code);
            default -> {
                RawCursor field = column.document(row).cursor();
                yield field.next() ? field.value() : Values.MISSING;
            }
        };
    }

    /** Rounds an integer or double, and returns NaN for other types. If two results differ, the values have the same order. */
    public static double approximate(byte type, long code) {
        if (type == Column.DOUBLE) {
            return Double.longBitsToDouble(code);
        }
        return type == Column.INT32 || type == Column.INT64 ? (double) code : Double.NaN;
    }
}
