package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.RecordId;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A block of index entries. Each eight bytes of their keys form a column of integers. */
@NullMarked
public final class IndexBlock extends Block {
    /** The longest key before the record ID. */
    public static final int MAX_KEY_BYTES = 96;

    private static final int ROW_OVERHEAD_BYTES = 40;

    @SuppressWarnings("ArrayRecordComponent")
    private record Decoded(long[] lengths, long[][] words, Dictionary series, Dictionary typeBits) {}

    private final KeyColumns ids;
    private final Lazy<Decoded> decoded;

    IndexBlock(byte[] lastKey, Input in) {
        super(lastKey, in);
        ids = KeyColumns.read(in, rows());
        decoded = new Lazy<>(() -> decode(in.copy()));
    }

    public static Block encode(List<Entry> entries) {
        Output out = start(INDEX_ENTRIES, entries);
        List<RecordId> ids = entries.stream().map(Entry::id).toList();
        var _ = KeyColumns.write(out, ids);
        long[] lengths = entries.stream()
                .mapToLong(entry -> entry.key().length - RecordId.lengthAtEnd(entry.key()))
                .toArray();
        IntegerCodec.write(out, lengths);
        int words = (int) Math.ceilDiv(Arrays.stream(lengths).max().orElseThrow(), Long.BYTES);
        out.number(words);
        long[] column = new long[lengths.length];
        for (int offset = 0; offset < words * Long.BYTES; offset += Long.BYTES) {
            for (int row = 0; row < column.length; row++) {
                int used = Math.clamp(lengths[row] - offset, 0, Long.BYTES);
                column[row] = used == 0
                        ? 0
                        : Long.reverseBytes(Bytes.getLong(entries.get(row).key(), offset))
                                >>> (Long.SIZE - Byte.SIZE * used);
            }
            IntegerCodec.write(out, column);
        }
        int textBytes =
                Dictionary.write(out, ids.stream().map(SeriesKeys::series).toList());
        textBytes += Dictionary.write(out, entries.stream().map(Entry::value).toList());
        return finish(out, entries, textBytes + entries.size() * (words * Long.BYTES + ROW_OVERHEAD_BYTES));
    }

    private Decoded decode(Input in) {
        long[] lengths = IntegerCodec.read(in, rows());
        long[][] words = new long[in.count()][];
        Arrays.setAll(words, _ -> IntegerCodec.read(in, rows()));
        return new Decoded(lengths, words, Dictionary.read(in, rows()), Dictionary.read(in, rows()));
    }

    @Override
    byte[] decodeKey(int row) {
        Decoded columns = decoded.get();
        Output out = new Output();
        int length = (int) columns.lengths()[row];
        for (int word = 0; out.size() < length; word++) {
            out.bigEndian(columns.words()[word][row], Math.min(Long.BYTES, length - out.size()));
        }
        out.put(ids.id(columns.series().get(row), row).toByteArray());
        return out.toArray();
    }

    @Override
    public byte[] value(int row) {
        return decoded.get().typeBits().get(row);
    }
}
