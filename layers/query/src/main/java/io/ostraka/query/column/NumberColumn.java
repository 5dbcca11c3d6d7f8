package io.ostraka.query.column;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.value.Values;
import org.bson.BsonDateTime;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One field's values in a block: integers, doubles, dates, nulls or missing. Not modified once the block is built. */
@NullMarked
final class NumberColumn {

    static final int BYTES_PER_ROW = 1 + Long.BYTES;

    // BSON type codes
    private static final byte MISSING = 0;
    private static final byte DOUBLE = 1;
    private static final byte DATE = 9;
    private static final byte NULL = 10;
    private static final byte INT32 = 16;
    private static final byte INT64 = 18;

    private final String field;
    private final byte[] types;
    private final long[] bits;

    NumberColumn(String field, int rows) {
        this.field = field;
        types = new byte[rows];
        bits = new long[rows];
    }

    /** Stores a document's value. Returns false if a column cannot hold its type. */
    boolean set(int row, RawDocument document) {
        @Nullable RawCursor value = document.find(field);
        if (value == null) {
            return true;
        }
        types[row] = value.typeByte();
        switch (types[row]) {
            case INT32 -> bits[row] = value.int32();
            case DOUBLE, DATE, INT64 -> bits[row] = value.int64();
            default -> {
                return types[row] == NULL;
            }
        }
        return true;
    }

    /** Returns a copy in which each row has moved to its position. */
    NumberColumn reorder(int[] positions) {
        NumberColumn reordered = new NumberColumn(field, positions.length);
        for (int row = 0; row < positions.length; row++) {
            reordered.types[positions[row]] = types[row];
            reordered.bits[positions[row]] = bits[row];
        }
        return reordered;
    }

    boolean isDate(int row) {
        return types[row] == DATE;
    }

    long millis(int row) {
        return bits[row];
    }

    BsonValue value(int row) {
        return switch (types[row]) {
            case INT32 -> new BsonInt32((int) bits[row]);
            case DOUBLE -> new BsonDouble(Double.longBitsToDouble(bits[row]));
            case INT64 -> new BsonInt64(bits[row]);
            case DATE -> new BsonDateTime(bits[row]);
            case NULL -> BsonNull.VALUE;
            default -> Values.MISSING;
        };
    }

    /** Returns a document with only this field. */
    RawDocument document(int row) {
        return types[row] == MISSING
                ? RawDocument.EMPTY
                : new RawBuilder(32).put(field, value(row)).build();
    }
}
