package io.ostraka.query.column;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Some fields of the measurements in a range of records, as columns whose rows are ordered by series. Immutable. */
@NullMarked
public final class MeasurementBlock {

    /** Beyond this much metadata, series are too short for columns to be faster than documents. */
    private static final int MAX_SERIES_BYTES = 128 << 10;

    private static final int OBJECT_OVERHEAD_BYTES = 48;

    private final List<RawDocument> series;

    /** The first row of each series, then the number of rows. */
    private final int[] starts;

    private final Map<String, NumberColumn> columns;
    private final long bytes;
    private final long earliest;
    private final long latest;

    private MeasurementBlock(
            List<RawDocument> series,
            int[] starts,
            Map<String, NumberColumn> columns,
            String timeField,
            int seriesBytes) {
        this.series = series;
        this.starts = starts;
        this.columns = columns;
        bytes = seriesBytes + estimateBytes(starts[series.size()], columns.size());
        NumberColumn times = column(timeField);
        long min = Long.MAX_VALUE;
        long max = Long.MIN_VALUE;
        for (int row = 0; row < starts[series.size()]; row++) {
            min = Math.min(min, times.millis(row));
            max = Math.max(max, times.millis(row));
        }
        earliest = min;
        latest = max;
    }

    /**
     * Reads at most {@code capacity} measurements. Returns empty if a field has a type that a column cannot hold, or
     * if there is too much metadata.
     *
     * @param fields the top-level fields to store as columns, including the time field
     */
    public static Optional<MeasurementBlock> build(
            DocumentStream measurements, int capacity, TimeSeries layout, Set<String> fields) {
        Map<String, NumberColumn> columns = new HashMap<>();
        fields.forEach(field -> columns.put(field, new NumberColumn(field, capacity)));
        List<NumberColumn> all = List.copyOf(columns.values());
        NumberColumn times = Objects.requireNonNull(columns.get(layout.timeField()));
        Map<RawDocument, Integer> codes = new LinkedHashMap<>();
        int[] seriesOfRow = new int[capacity];
        int seriesBytes = 0;
        int rows = 0;
        for (RawDocument document = measurements.next(); document != null; document = measurements.next()) {
            RawCursor meta = layout.metaField().map(document::find).orElse(null);
            RawDocument key = meta == null
                    ? RawDocument.EMPTY
                    : new RawBuilder(meta.elementSize() + 8).element(meta).build();
            Integer code = codes.get(key);
            if (code == null) {
                code = codes.size();
                codes.put(key.compact(), code);
                seriesBytes += key.size() + OBJECT_OVERHEAD_BYTES;
            }
            for (NumberColumn column : all) {
                if (!column.set(rows, document)) {
                    return Optional.empty();
                }
            }
            if (seriesBytes > MAX_SERIES_BYTES || !times.isDate(rows)) {
                return Optional.empty();
            }
            seriesOfRow[rows++] = code;
        }
        int[] starts = new int[codes.size() + 1];
        int[] positions = sortBySeries(Arrays.copyOf(seriesOfRow, rows), starts);
        columns.replaceAll((_, column) -> column.reorder(positions));
        return Optional.of(
                new MeasurementBlock(List.copyOf(codes.keySet()), starts, columns, layout.timeField(), seriesBytes));
    }

    /** A stable counting sort. Fills {@code starts} and returns each row's new position. */
    private static int[] sortBySeries(int[] seriesOfRow, int[] starts) {
        for (int code : seriesOfRow) {
            starts[code + 1]++;
        }
        for (int code = 1; code < starts.length; code++) {
            starts[code] += starts[code - 1];
        }
        int[] next = starts.clone();
        int[] positions = new int[seriesOfRow.length];
        for (int row = 0; row < positions.length; row++) {
            positions[row] = next[seriesOfRow[row]]++;
        }
        return positions;
    }

    /** Returns the heap that columns occupy, without the metadata. */
    public static long estimateBytes(long rows, int columns) {
        return columns * (rows * NumberColumn.BYTES_PER_ROW + 3L * OBJECT_OVERHEAD_BYTES);
    }

    public long bytes() {
        return bytes;
    }

    /** Returns one document per series, with only the metadata field. */
    public List<RawDocument> series() {
        return series;
    }

    int start(int seriesIndex) {
        return starts[seriesIndex];
    }

    NumberColumn column(String field) {
        return Objects.requireNonNull(columns.get(field));
    }

    long earliest() {
        return earliest;
    }

    long latest() {
        return latest;
    }
}
