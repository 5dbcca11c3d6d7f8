package io.ostraka.storage.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.Column;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.RecordId;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A block of one series' measurements. */
@NullMarked
public final class RecordBlock extends Block implements ColumnBlock {
    /** A measurement of this size always fits into a block, however many fields it has. */
    public static final int MAX_DOCUMENT_BYTES = 8 << 10;

    private final byte[] series;
    private final KeyColumns keys;
    private final Lazy<Table> table;

    RecordBlock(byte[] lastKey, Input in) {
        super(lastKey, in);
        series = SeriesKeys.series(RecordId.of(lastKey, Integer.BYTES, lastKey.length));
        keys = KeyColumns.read(in, rows());
        table = new Lazy<>(() -> new Table(in.copy(), rows(), keys));
    }

    /** Encodes sorted records of one series, as several blocks if they have too many different fields. */
    public static List<Block> encode(List<Entry> entries) {
        Output out = start(RECORDS, entries);
        TableWriter writer = new TableWriter(
                KeyColumns.write(out, entries.stream().map(Entry::id).toList()));
        if (writer.write(
                out,
                entries.stream().map(entry -> RawDocument.of(entry.value())).toList(),
                0)) {

            return List.of(finish(out, entries, writer.decodedBytes() + 2 * Long.BYTES * entries.size()));
        }
        int half = entries.size() / 2;
        return Stream.concat(
                        encode(entries.subList(0, half)).stream(),
                        encode(entries.subList(half, entries.size())).stream())
                .toList();
    }

    @Override
    public RecordId id(int row) {
        return keys.id(series, row);
    }

    @Override
    byte[] decodeKey(int row) {
        byte[] key = lastKey().clone();
        System.arraycopy(id(row).toByteArray(), 0, key, Integer.BYTES, key.length - Integer.BYTES);
        return key;
    }

    @Override
    public byte[] value(int row) {
        Output out = new Output();
        table.get().write(out, row, null);
        return out.toArray();
    }

    @Override
    public @Nullable Column column(String name) {
        return table.get().column(name);
    }

    @Override
    public IntFunction<RawDocument> reader(Predicate<String> fields) {
        Table columns = table.get();
        boolean[] selected = columns.select(fields);
        Output out = new Output();
        return row -> {
            out.clear();
            columns.write(out, row, selected);
            return RawDocument.of(out.toArray());
        };
    }
}
