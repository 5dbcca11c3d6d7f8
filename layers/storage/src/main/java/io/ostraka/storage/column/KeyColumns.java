package io.ostraka.storage.column;

import io.ostraka.core.column.Column;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.RecordId;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The times and numbers in the record IDs of a block. Dates and {@code _id}s are stored relative to them. */
@NullMarked
record KeyColumns(Lazy<long[]> times, Lazy<long[]> numbers) {
    static KeyColumns write(Output out, List<RecordId> ids) {
        long[] times = ids.stream().mapToLong(SeriesKeys::time).toArray();
        long[] numbers = ids.stream().mapToLong(RecordId::number).toArray();
        for (long[] values : List.of(times, numbers)) {
            Output section = new Output();
            IntegerCodec.write(section, values);
            out.sized(section.toArray());
        }
        return new KeyColumns(new Lazy<>(() -> times), new Lazy<>(() -> numbers));
    }

    static KeyColumns read(Input in, int rows) {
        Input times = in.section();
        Input numbers = in.section();
        return new KeyColumns(
                new Lazy<>(() -> IntegerCodec.read(times.copy(), rows)),
                new Lazy<>(() -> IntegerCodec.read(numbers.copy(), rows)));
    }

    RecordId id(byte[] series, int row) {
        return SeriesKeys.id(series, times.get()[row], numbers.get()[row]);
    }

    /** Returns the values that are subtracted from a field's integers, dates or ObjectId counters, if any. */
    long @Nullable [] base(String field, byte type) {
        if (type == Column.DATE) {
            return times.get();
        }
        return field.equals("_id") && type != Column.DOUBLE ? numbers.get() : null;
    }
}
