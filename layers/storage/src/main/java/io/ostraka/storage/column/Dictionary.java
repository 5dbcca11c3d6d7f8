package io.ostraka.storage.column;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Byte strings, as their sorted and compressed distinct values and a code for each row. */
@SuppressWarnings("ArrayRecordComponent")
@NullMarked
record Dictionary(byte[][] entries, long[] codes) {
    private static final int ARRAY_OVERHEAD_BYTES = 24;

    /** Writes the values, and returns the heap that the distinct ones take when read. */
    static int write(Output out, List<byte[]> values) {
        Map<ByteBuffer, int[]> distinct = new HashMap<>();
        int[][] codes = new int[values.size()][];
        for (int i = 0; i < codes.length; i++) {
            codes[i] = i > 0 && Arrays.equals(values.get(i), values.get(i - 1))
                    ? codes[i - 1]
                    : distinct.computeIfAbsent(ByteBuffer.wrap(values.get(i)), _ -> new int[1]);
        }
        Output text = new Output();
        int count = 0;
        for (Map.Entry<ByteBuffer, int[]> entry :
                distinct.entrySet().stream().sorted(Map.Entry.comparingByKey()).toList()) {
            byte[] value = new byte[entry.getKey().remaining()];
            entry.getKey().get(0, value);
            text.sized(value);
            entry.getValue()[0] = count++;
        }
        out.number(count);
        Zstandard.write(out, text.toArray());
        if (count > 1) {
            IntegerCodec.write(
                    out, Arrays.stream(codes).mapToLong(code -> code[0]).toArray());
        }
        return text.size() + ARRAY_OVERHEAD_BYTES * count;
    }

    static Dictionary read(Input in, int rows) {
        byte[][] entries = new byte[in.count()][];
        Input text = Zstandard.read(in);
        Arrays.setAll(entries, _ -> text.sized());
        return new Dictionary(entries, entries.length > 1 ? IntegerCodec.read(in, rows) : new long[0]);
    }

    int code(int row) {
        return codes.length == 0 ? 0 : (int) codes[row];
    }

    byte[] get(int row) {
        return entries[code(row)];
    }
}
