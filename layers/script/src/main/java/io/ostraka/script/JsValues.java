package io.ostraka.script;

import org.jspecify.annotations.NullMarked;

/** Encodes and decodes QuickJS's {@code JSValue}: a tag in the upper half and an integer or address in the lower, or a double. */
@NullMarked
final class JsValues {
    enum Type {
        NUMBER,
        STRING,
        BOOLEAN,
        NULL,
        UNDEFINED,
        OBJECT,
        /** A symbol or a BigInt. */
        OTHER
    }

    private static final int FIRST_TAG = -9;
    private static final int STRING_TAG = -7;
    private static final int ROPE_TAG = -6;
    private static final int OBJECT_TAG = -1;
    private static final int INT_TAG = 0;
    private static final int BOOLEAN_TAG = 1;
    private static final int NULL_TAG = 2;
    private static final int UNDEFINED_TAG = 3;
    private static final int LAST_TAG = 7;

    static final long NULL = tagged(NULL_TAG, 0);
    static final long UNDEFINED = tagged(UNDEFINED_TAG, 0);
    static final long UNINITIALIZED = tagged(4, 0);

    /** The result of a function that has thrown. */
    static final long EXCEPTION = tagged(6, 0);

    /** Shifts the bits of every double out of the range of the tags. */
    private static final long DOUBLE_OFFSET = tagged(0x7ff80000 - FIRST_TAG + 1, 0);

    private JsValues() {}

    static long of(boolean value) {
        return tagged(BOOLEAN_TAG, value ? 1 : 0);
    }

    static long of(double value) {
        return Double.compare(value, (int) value) == 0
                ? tagged(INT_TAG, (int) value)
                : Double.doubleToLongBits(value) - DOUBLE_OFFSET;
    }

    static Type type(long value) {
        int tag = tag(value);
        return switch (tag) {
            case INT_TAG -> Type.NUMBER;
            case STRING_TAG, ROPE_TAG -> Type.STRING;
            case BOOLEAN_TAG -> Type.BOOLEAN;
            case NULL_TAG -> Type.NULL;
            case UNDEFINED_TAG -> Type.UNDEFINED;
            case OBJECT_TAG -> Type.OBJECT;
            default -> tag < FIRST_TAG || tag > LAST_TAG ? Type.NUMBER : Type.OTHER;
        };
    }

    static double number(long value) {
        return tag(value) == INT_TAG ? (int) value : Double.longBitsToDouble(value + DOUBLE_OFFSET);
    }

    static boolean isTrue(long value) {
        return value == of(true);
    }

    /** Whether a value is the address of something that starts with a reference count. */
    static boolean isCounted(long value) {
        return tag(value) >= FIRST_TAG && tag(value) < 0;
    }

    static int address(long value) {
        return (int) value;
    }

    private static int tag(long value) {
        return (int) (value >> Integer.SIZE);
    }

    private static long tagged(int tag, int payload) {
        return (long) tag << Integer.SIZE | Integer.toUnsignedLong(payload);
    }
}
