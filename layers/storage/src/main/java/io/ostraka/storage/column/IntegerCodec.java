package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes integers as themselves, their differences or the differences of those, divided by their common factor. The results are
 * packed into bits, compressed, or replaced by positions in a dictionary. All arithmetic wraps around.
 */
@NullMarked
final class IntegerCodec {
    private static final int PACKED = 0;
    private static final int COMPRESSED = 1;
    private static final int DICTIONARY = 2;
    private static final int MAX_ORDER = 2;
    private static final int SAMPLES = 31;
    /** A wider value could span nine bytes, and is stored whole. */
    private static final int MAX_PACKED_BITS = 56;

    private IntegerCodec() {}

    /** Writes at least one value. The reader must know how many. */
    static void write(Output out, long[] values) {
        byte[] best = differenced(values);
        if (best.length > values.length / 2 && repeats(values)) {
            long[] distinct = Arrays.stream(values).sorted().distinct().toArray();
            long[] positions = new long[values.length];
            Arrays.setAll(positions, i -> Arrays.binarySearch(distinct, values[i]));
            Output coded = new Output();
            coded.put(DICTIONARY);
            coded.number(distinct.length);
            coded.put(differenced(distinct));
            coded.put(differenced(positions));
            best = coded.size() < 0.9 * best.length ? coded.toArray() : best;
        }
        out.put(best);
    }

    private static boolean repeats(long[] values) {
        long[] sample = sample(values, 0);
        return Arrays.stream(sample).distinct().count() < 0.8 * sample.length;
    }

    private static long[] sample(long[] values, int from) {
        long[] sample = new long[Math.min(SAMPLES, values.length - from)];
        Arrays.setAll(sample, i -> values[from + i * (values.length - from) / sample.length]);
        Arrays.sort(sample);
        return sample;
    }

    private static long median(long[] values, int from) {
        long[] sample = sample(values, from);
        return sample[sample.length / 2];
    }

    private static byte[] differenced(long[] values) {
        long[] best = values;
        long bits = spread(values, 0);
        int order = 0;
        while (bits > 0 && order < Math.min(MAX_ORDER, values.length - 1)) {
            long[] next = best.clone();
            for (int i = order + 1; i < next.length; i++) {
                next[i] -= best[i - 1];
            }
            long nextBits = spread(next, order + 1);
            if (nextBits >= bits) {
                break;
            }
            best = next;
            bits = nextBits;
            order++;
        }
        return encode(best, order);
    }

    /** Sums the bits of the distances from the median. */
    private static long spread(long[] values, int from) {
        long median = median(values, from);
        long bits = 0;
        for (int i = from; i < values.length; i++) {
            bits += Long.SIZE - Long.numberOfLeadingZeros(Math.abs(values[i] - median));
        }
        return bits;
    }

    private static byte[] encode(long[] values, int order) {
        long median = median(values, order);
        long factor = commonFactor(values, order, median);
        long[] rest = new long[values.length - order];
        long low = 0;
        long high = 0;
        for (int i = 0; i < rest.length; i++) {
            long distance = values[order + i] - median;
            rest[i] = factor == 1 ? distance : distance / factor;
            low = Math.min(low, rest[i]);
            high = Math.max(high, rest[i]);
        }
        Output packed = header(PACKED, values, order, median + low * factor, factor);
        int width = Long.SIZE - Long.numberOfLeadingZeros(high - low);
        pack(packed, rest, low, width > MAX_PACKED_BITS ? Long.SIZE : width);
        if (width == 0) {
            return packed.toArray();
        }
        Output varints = new Output();
        for (long value : rest) {
            varints.number(value);
        }
        Output compressed = header(COMPRESSED, values, order, median, factor);
        Zstandard.write(compressed, varints.toArray());
        // Packed bits decode several times faster.
        return (compressed.size() < 0.85 * packed.size() ? compressed : packed).toArray();
    }

    private static long commonFactor(long[] values, int from, long base) {
        long factor = 0;
        for (int i = from; i < values.length && factor != 1; i++) {
            for (long other = values[i] - base; other != 0; ) {
                long remainder = factor % other;
                factor = other;
                other = remainder;
            }
            factor = Math.abs(factor);
        }
        return Math.max(1, factor);
    }

    private static Output header(int kind, long[] values, int order, long base, long factor) {
        Output out = new Output();
        out.put(kind | (order << 2));
        for (int i = 0; i < order; i++) {
            out.number(values[i]);
        }
        out.number(base);
        out.number(factor);
        return out;
    }

    private static void pack(Output out, long[] values, long low, int width) {
        int size = Math.ceilDiv(values.length * width, Byte.SIZE);
        byte[] bytes = new byte[size + Long.BYTES];
        for (int i = 0, bit = 0; width > 0 && i < values.length; i++, bit += width) {
            Bytes.putLong(bytes, bit >> 3, (bytes[bit >> 3] & 0xFF) | ((values[i] - low) << (bit & 7)));
        }
        out.put(width);
        out.put(bytes, 0, size);
    }

    /** Reads values. At least eight bytes must follow them in the input. */
    static long[] read(Input in, int count) {
        int kind = in.get();
        if (kind == DICTIONARY) {
            long[] distinct = read(in, in.count());
            long[] values = read(in, count);
            for (int i = 0; i < count; i++) {
                values[i] = distinct[(int) values[i]];
            }
            return values;
        }
        int order = kind >> 2;
        long[] values = new long[count];
        for (int i = 0; i < order; i++) {
            values[i] = in.number();
        }
        long base = in.number();
        long factor = in.number();
        if ((kind & COMPRESSED) == 0) {
            unpack(in, values, order, base, factor);
        } else {
            Input varints = Zstandard.read(in);
            for (int i = order; i < count; i++) {
                values[i] = base + factor * varints.number();
            }
        }
        for (; order > 0; order--) {
            long sum = values[order - 1];
            for (int i = order; i < count; i++) {
                sum += values[i];
                values[i] = sum;
            }
        }
        return values;
    }

    private static void unpack(Input in, long[] values, int from, long base, long factor) {
        int width = in.get();
        if (width == 0) {
            Arrays.fill(values, from, values.length, base);
            return;
        }
        int start = in.skip(Math.ceilDiv((values.length - from) * width, Byte.SIZE));
        long mask = -1L >>> (Long.SIZE - width);
        for (int i = from, bit = 0; i < values.length; i++, bit += width) {
            values[i] = base + factor * ((Bytes.getLong(in.bytes, start + (bit >> 3)) >>> (bit & 7)) & mask);
        }
    }
}
