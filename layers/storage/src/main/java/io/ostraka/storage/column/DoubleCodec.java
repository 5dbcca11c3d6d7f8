package io.ostraka.storage.column;

import org.jspecify.annotations.NullMarked;

/** Encodes the bits of doubles as scaled decimals, each with the XOR that makes it exact, or else as integers. */
@NullMarked
final class DoubleCodec {
    private static final double[] SCALES = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9};
    private static final int UNSCALED = -1;
    private static final int SAMPLES = 64;

    private DoubleCodec() {}

    static void write(Output out, long[] bits) {
        int digits = digits(bits);
        out.put(digits);
        if (digits == UNSCALED) {
            IntegerCodec.write(out, bits);
            return;
        }
        long[] scaled = new long[bits.length];
        long[] errors = new long[bits.length];
        for (int i = 0; i < bits.length; i++) {
            scaled[i] = scale(bits[i], digits);
            errors[i] = bits[i] ^ unscale(scaled[i], digits);
        }
        IntegerCodec.write(out, scaled);
        IntegerCodec.write(out, errors);
    }

    /** Returns the fewest decimal places that represent the most sampled values, if those are the majority. */
    private static int digits(long[] bits) {
        int samples = Math.min(SAMPLES, bits.length);
        int best = UNSCALED;
        int most = samples / 2;
        for (int digits = 0; digits < SCALES.length && most < samples; digits++) {
            int exact = 0;
            for (int i = 0; i < samples; i++) {
                long value = bits[i * bits.length / samples];
                exact += unscale(scale(value, digits), digits) == value ? 1 : 0;
            }
            if (exact > most) {
                most = exact;
                best = digits;
            }
        }
        return best;
    }

    private static long scale(long bits, int digits) {
        return Math.round(Double.longBitsToDouble(bits) * SCALES[digits]);
    }

    private static long unscale(long scaled, int digits) {
        return Double.doubleToRawLongBits((double) scaled / SCALES[digits]);
    }

    static long[] read(Input in, int count) {
        int digits = in.get();
        long[] values = IntegerCodec.read(in, count);
        if (digits != UNSCALED) {
            long[] errors = IntegerCodec.read(in, count);
            for (int i = 0; i < count; i++) {
                values[i] = unscale(values[i], digits) ^ errors[i];
            }
        }
        return values;
    }
}
