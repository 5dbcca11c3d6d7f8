package io.ostraka.query.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.run.RunContext;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs a {@link ColumnQuery}. It yields runs of matches: rows of one block, or one loose measurement. Not thread-safe. */
@NullMarked
public final class SeriesScan implements AutoCloseable {
    private final ColumnQuery query;
    private final BlockCursor cursor;
    private final RunContext context;
    private final LongConsumer examined;
    private final SeriesFilter filter;
    private final @Nullable TopRows top;
    private final Iterator<IndexKeyRange> ranges;
    private final boolean backwards;

    private boolean inRange;
    private byte[] rangeEnd = {};
    private byte @Nullable [] series;
    /** The matches that are still needed of the current series. */
    private long wanted;
    /** The records of the last run, which the cursor has yet to pass. */
    private int consumed;

    private @Nullable ColumnBlock block;
    private @Nullable IntFunction<RawDocument> reader;
    private int[] rows = {};

    /** Takes ownership of the cursor. {@code examined} receives the numbers of measurements that are tested. */
    public SeriesScan(ColumnQuery query, Supplier<BlockCursor> cursor, RunContext context, LongConsumer examined) {
        this.query = query;
        this.context = context;
        this.examined = examined;
        filter = new SeriesFilter(query.layout(), query.filter(), context);
        top = query.top().map(sort -> new TopRows(sort, query.layout())).orElse(null);
        backwards = query.backwards();
        ranges = (backwards ? query.ranges().reversed() : query.ranges()).iterator();
        this.cursor = cursor.get();
    }

    /** Moves to the next run and returns its size, or 0 at the end. */
    public int next() {
        while (inRange || ranges.hasNext()) {
            context.interruption().check();
            if (!inRange) {
                IndexKeyRange range = ranges.next();
                rangeEnd = backwards ? range.low() : range.high();
                inRange = cursor.seek(backwards ? range.high() : range.low(), backwards);
            } else if (consumed > 0) {
                inRange = wanted == 0 || cursor.advance(consumed);
                consumed = 0;
            } else {
                int count = visit(cursor.id());
                if (count > 0) {
                    return count;
                }
            }
        }
        block = null;
        reader = null;
        return 0;
    }

    /** Estimates the heap that the current run holds. */
    public int heldBytes() {
        return block == null ? 0 : block.heapBytes();
    }

    /** Selects the matches from the current record, or seeks to where the next can be. */
    private int visit(RecordId id) {
        if (!precedes(id.toByteArray(), rangeEnd)) {
            inRange = false;
            return 0;
        }
        byte[] own = SeriesKeys.series(id);
        if (!Arrays.equals(own, series)) {
            series = own;
            wanted = filter.matchesSeries(cursor) ? query.perSeries() : 0;
        }
        long time = SeriesKeys.time(id);
        if (wanted == 0 || (backwards ? time < filter.earliest() : time > filter.latest())) {
            inRange = seekPast(own);
            return 0;
        }
        if (time < filter.earliest() || time > filter.latest()) {
            inRange = cursor.seek(windowBound(own, backwards), backwards);
            return 0;
        }
        ColumnBlock current = cursor.block();
        block = current;
        reader = null;
        if (current == null) {
            consumed = 1;
            examined.accept(1);
            int count = filter.matches(cursor.document()) ? 1 : 0;
            wanted -= count;
            return count;
        }
        byte[] windowEnd = windowBound(own, !backwards);
        consumed = cursor.runLength(precedes(windowEnd, rangeEnd) ? windowEnd : rangeEnd);
        return filter.excludes(current) ? 0 : select(current);
    }

    /** Seeks past a series, and past the following ones that their keys rule out. */
    private boolean seekPast(byte[] own) {
        for (byte[] passed = own; ; ) {
            context.interruption().check();
            byte[] beyond =
                    backwards ? SeriesKeys.before(passed, Long.MIN_VALUE) : SeriesKeys.after(passed, Long.MAX_VALUE);
            if (!precedes(beyond, rangeEnd)) {
                return false;
            }
            RecordId next = filter.excludesKey(passed) ? cursor.peek(beyond, backwards) : null;
            if (next == null || !filter.excludesKey(SeriesKeys.series(next))) {
                return cursor.seek(beyond, backwards);
            }
            passed = SeriesKeys.series(next);
        }
    }

    private byte[] windowBound(byte[] own, boolean upper) {
        return upper ? SeriesKeys.after(own, filter.latest()) : SeriesKeys.before(own, filter.earliest());
    }

    private boolean precedes(byte[] one, byte[] other) {
        int order = Arrays.compareUnsigned(one, other);
        return backwards ? order > 0 : order < 0;
    }

    private int select(ColumnBlock current) {
        DocumentTest residual = filter.residual();
        int count = residual == null && !filter.hasColumnConditions() ? (int) Math.min(consumed, wanted) : consumed;
        examined.accept(count);
        if (rows.length < count) {
            rows = new int[count];
        }
        for (int i = 0, row = cursor.row(); i < count; i++) {
            rows[i] = backwards ? row - i : row + i;
        }
        count = filter.select(current, rows, count);
        if (residual != null) {
            count = selectDocuments(residual, count);
        }
        count = (int) Math.min(count, wanted);
        wanted -= count;
        return top == null ? count : top.select(current, rows, count);
    }

    /** Keeps the matching rows. An error ends the run before its row, because a limit may stop the query there. */
    private int selectDocuments(DocumentTest residual, int count) {
        int kept = 0;
        for (int i = 0; i < count && kept < wanted; i++) {
            context.interruption().check();
            try {
                if (residual.test(document(i))) {
                    rows[kept++] = rows[i];
                }
            } catch (CommandException e) {
                if (kept == 0) {
                    throw e;
                }
                consumed = Math.abs(rows[i] - cursor.row());
                break;
            }
        }
        return kept;
    }

    /** Returns the run's block, or null for a loose measurement. */
    @Nullable
    ColumnBlock block() {
        return block;
    }

    /** Returns the run's rows, which the caller may reorder. */
    int[] rows() {
        return rows;
    }

    public RecordId id(int position) {
        return block == null ? cursor.id() : block.id(rows[position]);
    }

    /** Returns a match with at least the query's fields. */
    public RawDocument document(int position) {
        if (block == null) {
            return cursor.document();
        }
        if (reader == null) {
            reader = block.reader(
                    name -> query.fields().isEmpty() || query.fields().get().contains(name));
        }
        return reader.apply(rows[position]);
    }

    @Override
    public void close() {
        block = null;
        reader = null;
        cursor.close();
    }
}
