package io.ostraka.query.timeseries;

import io.ostraka.core.bson.RawCursor;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDecimal128;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScript;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the values of one scalar field: BSON elements with empty names, each followed by blocks of deltas. Dates,
 * timestamps and ObjectIds store the delta of the delta. Doubles are first scaled to integers, and strings and binary
 * values of up to 16 bytes are treated as 128-bit integers.
 */
@NullMarked
final class DeltaStream {
    private static final int FIRST_BLOCK_CONTROL = 0x80;
    private static final int WIDE_BYTES = 16;

    /** Factors for doubles, by the high nibble of a block's control byte. Zero stands for the IEEE 754 bits. */
    private static final double[] SCALES = {0, 1, 10, 100, 1e4, 1e8};

    /** The positions of an ObjectId's time and counter bytes, from least to most significant. */
    private static final int[] OBJECT_ID_BYTES = {11, 3, 10, 2, 9, 1, 0};

    private Simple8b deltas = new Simple8b();
    private @Nullable RawCursor last;
    private BigInteger encoded = BigInteger.ZERO;
    private BigInteger step = BigInteger.ZERO;
    private double scale;

    /** Sets the value that the following deltas start from. */
    void reset(RawCursor literal) {
        last = literal;
        deltas = new Simple8b();
        step = BigInteger.ZERO;
        encoded = encode(literal);
    }

    /** Returns whether the next value needs no further input. */
    boolean hasBufferedValue() {
        return deltas.hasNext();
    }

    /** Returns the next value, or null if the measurement lacks the field. */
    @Nullable
    RawCursor next(ColumnInput input) {
        if (!deltas.hasNext()) {
            int control = input.readByte();
            int scaleIndex = (control - FIRST_BLOCK_CONTROL) >> 4;
            if (scaleIndex < 0 || scaleIndex >= SCALES.length) {
                if (input.readByte() != 0) {
                    throw ColumnInput.malformed("a literal has a field name");
                }
                reset(input.readValue(control));
                return last;
            }
            scale = SCALES[scaleIndex];
            if (last != null && last.type() == BsonType.DOUBLE) {
                encoded = encode(last);
            }
            deltas.load(input.read(((control & 0xF) + 1L) * Long.BYTES));
        }
        BigInteger delta = deltas.next();
        if (delta == null) {
            return null;
        }
        if (last == null) {
            throw ColumnInput.malformed("a delta has no preceding value");
        }
        step = switch (last.type()) {
            case DATE_TIME, TIMESTAMP, OBJECT_ID -> step.add(delta);
            default -> delta;
        };
        if (step.signum() != 0) {
            encoded = encoded.add(step);
            last = RawCursor.of(decode(last));
        }
        return last;
    }

    private BigInteger encode(RawCursor value) {
        return switch (value.type()) {
            case DOUBLE ->
                BigInteger.valueOf(
                        scale == 0
                                ? Double.doubleToRawLongBits(value.float64())
                                : roundAwayFromZero(value.float64() * scale));
            case BOOLEAN, INT32, INT64, DATE_TIME, TIMESTAMP, DECIMAL128 -> littleEndian(payload(value, 0, 0));
            case BINARY -> littleEndian(payload(value, 5, 0));
            case STRING, JAVASCRIPT -> {
                byte[] text = payload(value, 4, 1);
                yield text.length > 0 && text[0] == 0 ? BigInteger.ZERO : new BigInteger(1, text);
            }
            case OBJECT_ID -> {
                byte[] id = payload(value, 0, 0);
                byte[] mixed = new byte[OBJECT_ID_BYTES.length];
                for (int i = 0; i < mixed.length; i++) {
                    mixed[i] = id[OBJECT_ID_BYTES[i]];
                }
                yield littleEndian(mixed);
            }
            default -> BigInteger.ZERO;
        };
    }

    private BsonValue decode(RawCursor previous) {
        long low = encoded.longValue();
        return switch (previous.type()) {
            case DOUBLE -> new BsonDouble(scale == 0 ? Double.longBitsToDouble(low) : low / scale);
            case BOOLEAN -> BsonBoolean.valueOf(low != 0);
            case INT32 -> new BsonInt32((int) low);
            case INT64 -> new BsonInt64(low);
            case DATE_TIME -> new BsonDateTime(low);
            case TIMESTAMP -> new BsonTimestamp(low);
            case DECIMAL128 ->
                new BsonDecimal128(Decimal128.fromIEEE754BIDEncoding(
                        encoded.shiftRight(Long.SIZE).longValue(), low));
            case STRING -> new BsonString(decodeText());
            case JAVASCRIPT -> new BsonJavaScript(decodeText());
            case BINARY -> decodeBinary(previous.value().asBinary());
            case OBJECT_ID -> {
                byte[] id = payload(previous, 0, 0);
                for (int i = 0; i < OBJECT_ID_BYTES.length; i++) {
                    id[OBJECT_ID_BYTES[i]] = encodedByte(i);
                }
                yield new BsonObjectId(new ObjectId(id));
            }
            default -> throw ColumnInput.malformed("a delta follows a value of type " + previous.type());
        };
    }

    private BsonBinary decodeBinary(BsonBinary previous) {
        // The deprecated subtype 2 repeats its length in front of the data.
        int offset = previous.getType() == BsonBinarySubType.OLD_BINARY.getValue() ? Integer.BYTES : 0;
        byte[] data = new byte[previous.getData().length];
        if (offset + data.length > WIDE_BYTES) {
            throw ColumnInput.malformed("a delta follows more than 16 bytes of binData");
        }
        for (int i = 0; i < data.length; i++) {
            data[i] = encodedByte(offset + i);
        }
        return new BsonBinary(previous.getType(), data);
    }

    private String decodeText() {
        ByteBuffer text = ByteBuffer.allocate(WIDE_BYTES)
                .putLong(encoded.shiftRight(Long.SIZE).longValue())
                .putLong(encoded.longValue());
        int start = 0;
        while (start < WIDE_BYTES && text.get(start) == 0) {
            start++;
        }
        return StandardCharsets.UTF_8.decode(text.position(start)).toString();
    }

    private byte encodedByte(int position) {
        return encoded.shiftRight(position * Byte.SIZE).byteValue();
    }

    /** Returns a value's bytes without header and trailer, or none if they are too many to take deltas from. */
    private static byte[] payload(RawCursor value, int header, int trailer) {
        int length = value.valueSize() - header - trailer;
        int start = value.valueOffset() + header;
        return Arrays.copyOfRange(value.array(), start, length > WIDE_BYTES ? start : start + length);
    }

    private static BigInteger littleEndian(byte[] bytes) {
        byte[] reversed = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            reversed[i] = bytes[bytes.length - 1 - i];
        }
        return new BigInteger(1, reversed);
    }

    private static long roundAwayFromZero(double value) {
        return Math.rint(value) == value ? (long) value : (long) Math.signum(value) * Math.round(Math.abs(value));
    }
}
