package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.Column;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decodes a column: its summary, and then either a constant, or the rows' types and the values of each type. Thread-safe. */
@NullMarked
final class StoredColumn implements Column {
    static final byte OBJECT_ID = 0x07;
    /** The BSON types differ in these bits, except MinKey and MaxKey, which have no content. */
    private static final int TYPE_MASK = 0x1F;

    /** Appends the value that a code stands for. */
    private interface ValueWriter {
        void write(Output out, long code);
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Decoded(byte[] types, long[] codes, ValueWriter[] writers) {}

    private final byte[] terminatedName;
    private final String name;
    private final Input body;
    private final int summaryOffset;
    private final int typeCount;
    private final int rows;
    private final KeyColumns keys;
    private final Lazy<Decoded> decoded = new Lazy<>(this::decode);

    StoredColumn(byte[] terminatedName, Input body, int rows, KeyColumns keys) {
        this.terminatedName = terminatedName;
        this.body = body;
        this.rows = rows;
        this.keys = keys;
        name = new String(terminatedName, 0, terminatedName.length - 1, StandardCharsets.UTF_8);
        summaryOffset = body.skip(2 * Float.BYTES);
        typeCount = body.get();
    }

    String name() {
        return name;
    }

    @Override
    public boolean isConstant() {
        return typeCount == 0;
    }

    @Override
    public double minimum() {
        return Float.intBitsToFloat(Bytes.getInt(body.bytes, summaryOffset));
    }

    @Override
    public double maximum() {
        return Float.intBitsToFloat(Bytes.getInt(body.bytes, summaryOffset + Float.BYTES));
    }

    @Override
    public byte[] types() {
        return decoded.get().types();
    }

    @Override
    public long[] codes() {
        return decoded.get().codes();
    }

    @Override
    public RawDocument document(int row) {
        if (!isConstant() && types()[row] == MISSING) {
            return RawDocument.EMPTY;
        }
        Output out = new Output();
        out.fixed(0, Integer.BYTES);
        write(out, row);
        out.put(0);
        out.setInt(0, out.size());
        return RawDocument.of(out.toArray());
    }

    /** Appends the element of a row that has one. */
    void write(Output out, int row) {
        if (isConstant()) {
            Input in = body.copy();
            out.put(in.get());
            out.put(terminatedName);
            int size = in.count();
            out.put(in.bytes, in.skip(size), size);
            return;
        }
        Decoded values = decoded.get();
        byte type = values.types()[row];
        out.put(type);
        out.put(terminatedName);
        switch (type) {
            case INT32 -> out.fixed(values.codes()[row], Integer.BYTES);
            case INT64, DATE, DOUBLE -> out.fixed(values.codes()[row], Long.BYTES);
            default -> values.writers()[type & TYPE_MASK].write(out, values.codes()[row]);
        }
    }

    private Decoded decode() {
        Input in = body.copy();
        byte[] types = new byte[rows];
        ValueWriter[] writers = new ValueWriter[TYPE_MASK + 1];
        if (typeCount <= 1) {
            Arrays.fill(types, in.get());
            return new Decoded(
                    types, isConstant() ? repeat(types[0], in.sized()) : read(in, types[0], null, writers), writers);
        }
        int listed = in.skip(typeCount);
        long[] codes = IntegerCodec.read(in, rows);
        for (int row = 0; row < rows; row++) {
            types[row] = in.bytes[listed + (int) codes[row]];
        }
        for (int i = 0; i < typeCount; i++) {
            byte type = in.bytes[listed + i];
            if (type != MISSING) {
                int[] positions = positions(types, type);
                long[] own = read(in, type, positions, writers);
                for (int at = 0; at < own.length; at++) {
                    codes[positions[at]] = own[at];
                }
            }
        }
        return new Decoded(types, codes, writers);
    }

    private static int[] positions(byte[] types, byte type) {
        int[] positions = new int[types.length];
        int count = 0;
        for (int row = 0; row < types.length; row++) {
            positions[count] = row;
            count += types[row] == type ? 1 : 0;
        }
        return Arrays.copyOf(positions, count);
    }

    private long[] repeat(byte type, byte[] value) {
        long[] codes = new long[rows];
        Arrays.fill(
                codes,
                switch (type) {
                    case INT32 -> Bytes.getInt(value, 0);
                    case INT64, DATE, DOUBLE -> Bytes.getLong(value, 0);
                    default -> 0;
                });
        return codes;
    }

    /** Returns the codes of one type, which the rows at the positions have, or all rows. Sets the type's writer. */
    private long[] read(Input in, byte type, int @Nullable [] positions, ValueWriter[] writers) {
        int count = positions == null ? rows : positions.length;
        if (type == DOUBLE) {
            return DoubleCodec.read(in, count);
        }
        if (type == INT32 || type == INT64 || type == DATE) {
            return rebase(IntegerCodec.read(in, count), type, positions);
        }
        long[] codes = new long[count];
        if (type == OBJECT_ID) {
            long[] seconds = IntegerCodec.read(in, count);
            long[] processes = IntegerCodec.read(in, count);
            long[] counters = rebase(IntegerCodec.read(in, count), type, positions);
            for (int i = 0; i < count; i++) {
                codes[i] = i;
            }
            writers[type] = (out, code) -> {
                out.bigEndian(seconds[(int) code], 4);
                out.bigEndian(processes[(int) code], 5);
                out.bigEndian(counters[(int) code], 3);
            };
        } else if (in.get() == 1) {
            Table nested = new Table(in, rows, keys);
            Arrays.setAll(codes, i -> positions == null ? i : positions[i]);
            writers[type] = (out, row) -> nested.write(out, (int) row, null);
        } else {
            Dictionary dictionary = Dictionary.read(in, count);
            byte[][] entries = dictionary.entries();
            System.arraycopy(dictionary.codes(), 0, codes, 0, dictionary.codes().length);
            writers[type & TYPE_MASK] = (out, code) -> out.put(entries[(int) code]);
        }
        return codes;
    }

    private long[] rebase(long[] values, byte type, int @Nullable [] positions) {
        long[] base = keys.base(name, type);
        if (base != null) {
            for (int i = 0; i < values.length; i++) {
                values[i] += base[positions == null ? i : positions[i]];
            }
        }
        return values;
    }
}
