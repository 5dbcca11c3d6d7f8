package io.ostraka.query.timeseries;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** The bytes of a compressed column. Every read is checked, because request validation does not look into binData. */
@NullMarked
final class ColumnInput {
    private final ByteBuffer bytes;

    ColumnInput(byte[] column) {
        bytes = ByteBuffer.wrap(column).order(ByteOrder.LITTLE_ENDIAN);
    }

    static CommandException malformed(String reason) {
        return ErrorCode.BAD_VALUE.because("Invalid compressed column in a time series bucket: %s", reason);
    }

    int peek() {
        require(1);
        return Byte.toUnsignedInt(bytes.get(bytes.position()));
    }

    int readByte() {
        return Byte.toUnsignedInt(read(1).get());
    }

    ByteBuffer read(long length) {
        require(length);
        ByteBuffer part = bytes.slice(bytes.position(), (int) length).order(ByteOrder.LITTLE_ENDIAN);
        bytes.position(bytes.position() + (int) length);
        return part;
    }

    /** Reads a BSON value of the given type. */
    RawCursor readValue(int type) {
        ByteBuffer value = read(valueSize(type));
        int size = value.remaining() + 7; // Length, type, empty name and terminator of the enclosing document.
        byte[] document = ByteBuffer.allocate(size)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(size)
                .put((byte) type)
                .put((byte) 0)
                .put(value)
                .array();
        BsonCheck.document(document, 0, size);
        return Objects.requireNonNull(RawDocument.of(document).find(""));
    }

    private long valueSize(int type) {
        return switch (BsonType.findByValue(type)) {
            case NULL, UNDEFINED, MIN_KEY, MAX_KEY -> 0;
            case BOOLEAN -> 1;
            case INT32 -> 4;
            case INT64, DOUBLE, DATE_TIME, TIMESTAMP -> 8;
            case OBJECT_ID -> 12;
            case DECIMAL128 -> 16;
            case DOCUMENT, ARRAY, JAVASCRIPT_WITH_SCOPE -> lengthPrefix();
            case STRING, SYMBOL, JAVASCRIPT -> lengthPrefix() + 4;
            case BINARY -> lengthPrefix() + 5;
            case DB_POINTER -> lengthPrefix() + 16;
            case REGULAR_EXPRESSION -> afterTerminator(afterTerminator(0));
            case null, default -> throw malformed("unknown control byte " + type);
        };
    }

    private long lengthPrefix() {
        require(Integer.BYTES);
        return Integer.toUnsignedLong(bytes.getInt(bytes.position()));
    }

    private int afterTerminator(int from) {
        int length = from;
        do {
            require(++length);
        } while (bytes.get(bytes.position() + length - 1) != 0);
        return length;
    }

    private void require(long length) {
        if (length > bytes.remaining()) {
            throw malformed("unexpected end of data");
        }
    }
}
