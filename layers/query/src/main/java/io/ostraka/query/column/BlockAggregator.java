package io.ostraka.query.column;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.group.GroupExecutor;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDateTime;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Feeds the matching rows of blocks to a {@code $group}, evaluating the key once per run of rows. Not thread-safe. */
@NullMarked
public final class BlockAggregator {

    /** The start of 1973. Before it, some time zones had offsets that were not whole minutes. */
    private static final long WHOLE_MINUTES_SINCE = 94_694_400_000L;

    private record Condition(Filter.Field filter, DocumentTest test) {}

    private final BlockQuery query;
    private final GroupExecutor groups;
    private final DocumentTest seriesTest;
    private final DocumentTest lateSeriesTest;
    private final List<Condition> conditions;
    private int[] selected = new int[0];

    public BlockAggregator(BlockQuery query, GroupExecutor groups, RunContext context) {
        this.query = query;
        this.groups = groups;
        seriesTest = FilterCompiler.compile(query.seriesFilter(), context);
        lateSeriesTest = FilterCompiler.compile(query.lateSeriesFilter(), context);
        conditions = query.conditions().stream()
                .map(filter -> new Condition(filter, FilterCompiler.compile(filter, context)))
                .toList();
    }

    /** Adds a block and returns the number of rows examined. */
    public long add(MeasurementBlock block) {
        List<Condition> undecided = new ArrayList<>();
        for (Condition condition : conditions) {
            if (isTimeBound(condition.filter())) {
                boolean first = condition.test().test(withTime(RawDocument.EMPTY, block.earliest()));
                if (first == condition.test().test(withTime(RawDocument.EMPTY, block.latest()))) {
                    if (!first) {
                        return 0;
                    }
                    continue;
                }
            }
            undecided.add(condition);
        }
        long examined = 0;
        for (int index = 0; index < block.series().size(); index++) {
            RawDocument series = block.series().get(index);
            if (seriesTest.test(series)) {
                examined += block.start(index + 1) - block.start(index);
                int count = select(block, block.start(index), block.start(index + 1), undecided);
                if (count > 0 && lateSeriesTest.test(series)) {
                    addSelected(block, series, count);
                }
            }
        }
        return examined;
    }

    private boolean isTimeBound(Filter.Field filter) {
        return filter.path().first().equals(query.layout().timeField())
                && filter.test() instanceof ValueTest.Compare compare
                && compare.comparison() != ValueTest.Comparison.EQUAL;
    }

    /** Fills {@link #selected} with the matching rows and returns their number. */
    private int select(MeasurementBlock block, int from, int to, List<Condition> undecided) {
        int count = to - from;
        if (selected.length < count) {
            selected = new int[2 * count];
        }
        for (int i = 0; i < count; i++) {
            selected[i] = from + i;
        }
        for (Condition condition : undecided) {
            NumberColumn column = block.column(condition.filter().path().first());
            int kept = 0;
            for (int i = 0; i < count; i++) {
                if (condition.test().test(column.document(selected[i]))) {
                    selected[kept++] = selected[i];
                }
            }
            count = kept;
        }
        return count;
    }

    private void addSelected(MeasurementBlock block, RawDocument series, int count) {
        NumberColumn times = block.column(query.layout().timeField());
        int next = 0;
        while (next < count) {
            int from = next;
            int to = query.keyMillis() == 0 ? count : endOfRun(times, from, count);
            groups.accumulate(
                    query.keyMillis() == 0 ? series : withTime(series, times.millis(selected[from])),
                    accumulators -> feed(block, from, to, accumulators));
            next = to;
        }
    }

    /** Returns the end of the selected rows that have the same key as the one at {@code from}. */
    private int endOfRun(NumberColumn times, int from, int count) {
        long time = times.millis(selected[from]);
        long step = time < WHOLE_MINUTES_SINCE ? 1 : query.keyMillis();
        long start = time - time % step;
        int to = from + 1;
        while (to < count && times.millis(selected[to]) >= start && times.millis(selected[to]) < start + step) {
            to++;
        }
        return to;
    }

    private void feed(MeasurementBlock block, int from, int to, Accumulator[] accumulators) {
        for (int field = 0; field < accumulators.length; field++) {
            Accumulator accumulator = accumulators[field];
            Expression input = query.group().fields().get(field).input();
            if (input instanceof Expression.Field(var path)) {
                NumberColumn column = block.column(path.first());
                for (int i = from; i < to; i++) {
                    accumulator.add(column.value(selected[i]));
                }
            } else {
                BsonValue constant = ((Expression.Literal) input).value();
                for (int i = from; i < to; i++) {
                    accumulator.add(constant);
                }
            }
        }
    }

    private RawDocument withTime(RawDocument series, long millis) {
        return new RawBuilder(series.size() + 32)
                .elements(series)
                .put(query.layout().timeField(), new BsonDateTime(millis))
                .build();
    }
}
