package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.Column;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Splits documents into the columns that {@link Table} reads. Single-use. */
@NullMarked
final class TableWriter {
    /** Limits the heap of a decoded block, in which each column has a cell for every row. */
    private static final int MAX_CELLS = 128 << 10;
    /** The heap of a column without its cells, in cells. */
    private static final int COLUMN_CELLS = 24;

    private static final int MAX_DEPTH = 4;
    private static final int CELL_BYTES = 9;

    /** A name that is repeated within a document has a column for each occurrence. */
    private record Name(String bytes, int occurrence) {}

    private static final class Field {
        final int position;
        final RawCursor first;
        final @Nullable RawCursor[] values;

        Field(int position, RawCursor first, int rows) {
            this.position = position;
            this.first = first;
            values = new RawCursor[rows];
        }

        boolean accepts(RawCursor value, int row) {
            return values[row] == null
                    && Arrays.equals(
                            first.array(),
                            first.nameOffset(),
                            first.valueOffset(),
                            value.array(),
                            value.nameOffset(),
                            value.valueOffset());
        }

        RawCursor at(int row) {
            return Objects.requireNonNull(values[row]);
        }
    }

    private final KeyColumns keys;
    private int cells;
    private int textBytes;

    TableWriter(KeyColumns keys) {
        this.keys = keys;
    }

    /** Estimates the heap of the decoded columns. */
    int decodedBytes() {
        return CELL_BYTES * cells + textBytes;
    }

    /** Returns false, and writes nothing, if the documents have too many different fields. */
    boolean write(Output out, List<RawDocument> documents, int depth) {
        List<Field> fields = new ArrayList<>();
        Map<Name, Field> byName = new HashMap<>();
        List<byte[]> shapes = new ArrayList<>();
        Output shape = new Output();
        int rows = documents.size();
        for (int row = 0; row < rows; row++) {
            shape.clear();
            int position = 0;
            boolean regular = true;
            for (RawCursor value = documents.get(row).cursor(); value.next(); position++) {
                regular &= position < fields.size() && fields.get(position).accepts(value, row);
                Field field = regular ? fields.get(position) : find(fields, byName, value, row, rows);
                if (cells + fields.size() * (rows + COLUMN_CELLS) > MAX_CELLS) {
                    return false;
                }
                field.values[row] = value.copy();
                shape.fixed(field.position, Short.BYTES);
            }
            shapes.add(shape.toArray());
        }
        cells += (fields.size() + 1) * (rows + COLUMN_CELLS);
        Output section = new Output();
        textBytes += Dictionary.write(section, shapes);
        out.sized(section.toArray());
        out.number(fields.size());
        for (Field field : fields) {
            out.sized(Arrays.copyOfRange(field.first.array(), field.first.nameOffset(), field.first.valueOffset()));
            out.sized(column(field, depth));
        }
        return true;
    }

    private static Field find(List<Field> fields, Map<Name, Field> byName, RawCursor value, int row, int rows) {
        String name = new String(value.array(), value.nameOffset(), value.nameLength(), StandardCharsets.ISO_8859_1);
        for (int occurrence = 0; ; occurrence++) {
            Field field = byName.computeIfAbsent(new Name(name, occurrence), _ -> {
                fields.add(new Field(fields.size(), value.copy(), rows));
                return fields.getLast();
            });
            if (field.values[row] == null) {
                return field;
            }
        }
    }

    private byte[] column(Field field, int depth) {
        Output out = new Output();
        summarize(out, field);
        if (Arrays.stream(field.values).allMatch(value -> value != null && isSame(value, field.first))) {
            out.put(0);
            out.put(field.first.typeByte());
            out.sized(bytes(field.first));
            return out.toArray();
        }
        List<Byte> types = new ArrayList<>();
        long[] codes = new long[field.values.length];
        for (int row = 0; row < codes.length; row++) {
            byte type =
                    field.values[row] == null ? Column.MISSING : field.at(row).typeByte();
            if (!types.contains(type)) {
                types.add(type);
            }
            codes[row] = types.indexOf(type);
        }
        out.put(types.size());
        types.forEach(out::put);
        if (types.size() > 1) {
            IntegerCodec.write(out, codes);
        }
        for (byte type : types) {
            int code = types.indexOf(type);
            if (type != Column.MISSING) {
                values(
                        out,
                        field,
                        type,
                        IntStream.range(0, codes.length)
                                .filter(row -> codes[row] == code)
                                .toArray(),
                        depth);
            }
        }
        return out.toArray();
    }

    private static void summarize(Output out, Field field) {
        double low = Double.POSITIVE_INFINITY;
        double high = Double.NEGATIVE_INFINITY;
        for (RawCursor value : field.values) {
            if (value != null && (value.isNumber() || value.isArray())) {
                double number = switch (value.typeByte()) {
                    case Column.INT32 -> value.int32();
                    case Column.INT64 -> (double) value.int64();
                    case Column.DOUBLE -> value.float64();
                    default -> Double.NaN;
                };
                low = Math.min(low, number);
                high = Math.max(high, number);
            }
        }
        out.fixed(Float.floatToIntBits(Math.nextDown((float) low)), Float.BYTES);
        out.fixed(Float.floatToIntBits(Math.nextUp((float) high)), Float.BYTES);
    }

    private void values(Output out, Field field, byte type, int[] rows, int depth) {
        long[] base = keys.base(field.first.name(), type);
        IntToLongFunction offset = row -> base == null ? 0 : base[row];
        switch (type) {
            case Column.DOUBLE ->
                DoubleCodec.write(out, map(rows, row -> field.at(row).int64()));
            case Column.INT32 ->
                IntegerCodec.write(out, map(rows, row -> field.at(row).int32() - offset.applyAsLong(row)));
            case Column.INT64, Column.DATE ->
                IntegerCodec.write(out, map(rows, row -> field.at(row).int64() - offset.applyAsLong(row)));
            case StoredColumn.OBJECT_ID -> {
                cells += 3 * rows.length;
                IntegerCodec.write(out, map(rows, row -> bigEndian(field.at(row), 0) >>> 32));
                IntegerCodec.write(out, map(rows, row -> bigEndian(field.at(row), 4) >>> 24));
                IntegerCodec.write(
                        out, map(rows, row -> (bigEndian(field.at(row), 4) - offset.applyAsLong(row)) & 0xFFFFFF));
            }
            default -> {
                Output nested = new Output();
                RawCursor first = field.at(rows[0]);
                boolean split = depth < MAX_DEPTH
                        && (first.isDocument() || first.isArray())
                        && write(nested, children(field, type), depth + 1);
                out.put(split ? 1 : 0);
                if (split) {
                    out.put(nested.toArray());
                } else {
                    textBytes += Dictionary.write(
                            out,
                            Arrays.stream(rows)
                                    .mapToObj(row -> bytes(field.at(row)))
                                    .toList());
                }
            }
        }
    }

    private static List<RawDocument> children(Field field, byte type) {
        return Arrays.stream(field.values)
                .map(value -> value != null && value.typeByte() == type ? value.document() : RawDocument.EMPTY)
                .toList();
    }

    private static long[] map(int[] rows, IntToLongFunction value) {
        long[] values = new long[rows.length];
        for (int i = 0; i < rows.length; i++) {
            values[i] = value.applyAsLong(rows[i]);
        }
        return values;
    }

    private static long bigEndian(RawCursor value, int offset) {
        return Long.reverseBytes(Bytes.getLong(value.array(), value.valueOffset() + offset));
    }

    private static byte[] bytes(RawCursor value) {
        return Arrays.copyOfRange(value.array(), value.valueOffset(), value.valueOffset() + value.valueSize());
    }

    private static boolean isSame(RawCursor one, RawCursor other) {
        return Arrays.equals(
                one.array(),
                one.elementOffset(),
                one.elementOffset() + one.elementSize(),
                other.array(),
                other.elementOffset(),
                other.elementOffset() + other.elementSize());
    }
}
