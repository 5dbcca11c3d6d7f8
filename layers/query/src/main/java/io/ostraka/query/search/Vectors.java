package io.ostraka.query.search;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.value.Values;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.bson.BsonBinary;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decodes arrays of numbers, and BSON vectors of floats, bytes or bits. */
@NullMarked
public final class Vectors {
    public static final int MAX_DIMENSIONS = 8192;

    private static final byte SUBTYPE = 9;
    private static final byte INT8 = 0x03;
    private static final byte FLOAT32 = 0x27;
    private static final byte PACKED_BIT = 0x10;
    private static final int HEADER_BYTES = 2;

    /** Keeps products and squared distances finite. */
    private static final double MAX_NORM = 1e18;

    private Vectors() {}

    /** Returns null unless the value is a vector of finite numbers. */
    public static float @Nullable [] decode(RawCursor value) {
        float[] vector = value.isArray()
                ? ofArray(value.document())
                : value.type() == BsonType.BINARY ? ofBinary(value.value().asBinary()) : null;
        return vector != null && norm(vector) < MAX_NORM ? vector : null;
    }

    /** Whether a valid vector is a BSON vector of bytes. */
    static boolean isInt8(BsonValue vector) {
        return vector instanceof BsonBinary binary && binary.getData()[0] == INT8;
    }

    public static double norm(float[] vector) {
        double squares = 0;
        for (float element : vector) {
            squares += (double) element * element;
        }
        return Math.sqrt(squares);
    }

    private static float @Nullable [] ofArray(RawDocument array) {
        float[] vector = new float[Math.min(MAX_DIMENSIONS, array.size() / Integer.BYTES)];
        int length = 0;
        for (RawCursor element = array.cursor(); element.next(); ) {
            if (!element.isNumber() || length == vector.length) {
                return null;
            }
            vector[length++] =
                    (float) (element.type() == BsonType.DOUBLE ? element.float64() : Values.toDouble(element.value()));
        }
        return Arrays.copyOf(vector, length);
    }

    private static float @Nullable [] ofBinary(BsonBinary binary) {
        byte[] data = binary.getData();
        int bytes = data.length - HEADER_BYTES;
        if (binary.getType() != SUBTYPE || bytes <= 0 || data[1] < 0 || data[1] > (data[0] == PACKED_BIT ? 7 : 0)) {
            return null;
        }
        int length = switch (data[0]) {
            case FLOAT32 -> bytes % Float.BYTES == 0 ? bytes / Float.BYTES : 0;
            case INT8 -> bytes;
            case PACKED_BIT -> bytes * Byte.SIZE - data[1];
            default -> 0;
        };
        if (length == 0 || length > MAX_DIMENSIONS) {
            return null;
        }
        ByteBuffer elements = ByteBuffer.wrap(data).slice(HEADER_BYTES, bytes).order(ByteOrder.LITTLE_ENDIAN);
        float[] vector = new float[length];
        for (int i = 0; i < length; i++) {
            vector[i] = switch (data[0]) {
                case FLOAT32 -> elements.getFloat(i * Float.BYTES);
                case INT8 -> elements.get(i);
                default -> (elements.get(i / Byte.SIZE) >> (7 - i % Byte.SIZE)) & 1;
            };
        }
        return vector;
    }
}
