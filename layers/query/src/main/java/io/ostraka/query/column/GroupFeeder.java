package io.ostraka.query.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.Column;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.query.accumulator.Accumulator;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.TimeBins;
import io.ostraka.query.group.GroupExecutor;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import io.ostraka.query.value.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Passes a scan's columns to the accumulators of a {@code $group}, and evaluates the key once for adjacent rows that share it. */
@NullMarked
public final class GroupFeeder {
    /** The start of 1973. Before it, some time zones had offsets that were not whole minutes. */
    private static final long WHOLE_MINUTES_SINCE = 94_694_400_000L;

    private static final int CLUSTER_BITS = 8;
    private static final BsonValue ONE = new BsonInt32(1);
    private static final Set<String> UNORDERED =
            Set.of("$sum", "$avg", "$min", "$max", "$count", "$stdDevPop", "$stdDevSamp", "$median", "$percentile");

    private final Stage.Group group;
    private final String timeField;
    private final Set<String> keyFields = new TreeSet<>();
    /** The fields that the accumulators' expressions read. */
    private final Set<String> operandFields = new TreeSet<>();

    private final List<Evaluator> evaluators;
    private final RunContext context;
    private final boolean supported;
    private final boolean unordered;
    /** The key does not change within a multiple of this interval; 0 if it does not truncate the time. */
    private long stepMillis;

    public GroupFeeder(TimeSeries layout, Stage.Group group, RunContext context) {
        this.group = group;
        this.context = context;
        timeField = layout.timeField();
        evaluators = group.fields().stream()
                .map(field -> new Evaluator(field.input(), context))
                .toList();
        supported = group.part() != Stage.Group.Part.COMBINE
                && analyze(group.id())
                && group.fields().stream().allMatch(this::accepts);
        unordered = group.fields().stream()
                .allMatch(field -> UNORDERED.contains(field.kind().name()));
    }

    /** Whether the stage can take columns. Any other takes documents. */
    public boolean isSupported() {
        return supported;
    }

    private boolean analyze(Expression key) {
        return switch (key) {
            case Expression.Literal _ -> true;
            case Expression.Field(var path) -> {
                keyFields.add(path.first());
                yield true;
            }
            case Expression.ObjectOf(var entries) -> entries.stream().allMatch(entry -> analyze(entry.value()));
            case Expression.FirstPresent(var parts) -> parts.stream().allMatch(this::analyze);
            default -> {
                OptionalLong step = TimeBins.stepMillis(key, timeField);
                step.ifPresent(millis -> stepMillis = TimeBins.commonStep(stepMillis, millis));
                yield step.isPresent();
            }
        };
    }

    private boolean accepts(Stage.Accumulated field) {
        String name = field.kind().name();
        return UNORDERED.contains(name)
                ? isDirect(field.input()) || collectOperands(field.input())
                : (name.equals("$first") || name.equals("$last")) && isDirect(field.input());
    }

    private static boolean isDirect(Expression input) {
        return input instanceof Expression.Literal
                || (input instanceof Expression.Field(var path) && path.length() == 1);
    }

    private boolean collectOperands(Expression input) {
        return switch (input) {
            case Expression.Literal _ -> true;
            case Expression.Field(var path) -> {
                operandFields.add(path.first());
                yield true;
            }
            case Expression.Call call -> call.arguments().stream().allMatch(this::collectOperands);
            case Expression.Conditional(var test, var then, var otherwise) ->
                collectOperands(test) && collectOperands(then) && collectOperands(otherwise);
            case Expression.FirstPresent(var parts) -> parts.stream().allMatch(this::collectOperands);
            default -> false;
        };
    }

    /** Adds the scan's current run. */
    public void feed(SeriesScan scan, int count, GroupExecutor groups) {
        ColumnBlock block = scan.block();
        if (block == null) {
            groups.accumulate(scan.document(0));
            return;
        }
        int[] rows = scan.rows();
        List<Column> varying = new ArrayList<>();
        for (String field : keyFields) {
            Column column = block.column(field);
            if (column != null && !column.isConstant()) {
                varying.add(column);
                if (unordered) {
                    cluster(column.codes(), rows, count);
                }
            }
        }
        long[] times = stepMillis == 0
                ? null
                : Objects.requireNonNull(block.column(timeField)).codes();
        IntFunction<RawDocument> keys =
                block.reader(name -> keyFields.contains(name) || (stepMillis > 0 && name.equals(timeField)));
        @Nullable Column[] inputs = new Column[group.fields().size()];
        for (int i = 0; i < inputs.length; i++) {
            inputs[i] = group.fields().get(i).input() instanceof Expression.Field(var path) && path.length() == 1
                    ? block.column(path.first())
                    : null;
        }
        IntFunction<RawDocument> operands = block.reader(operandFields::contains);
        for (int next = 0, binEnd = 0; next < count; ) {
            int from = next;
            if (from == binEnd) {
                binEnd = times == null ? count : endOfBin(times, rows, from, count);
            }
            int to = endOfEqual(varying, rows, from, binEnd);
            groups.accumulate(
                    keys.apply(rows[from]), accumulators -> add(accumulators, inputs, operands, rows, from, to));
            next = to;
        }
    }

    /** Brings rows with equal codes together, by a stable counting sort of their hashes. */
    private static void cluster(long[] codes, int[] rows, int count) {
        int[] original = Arrays.copyOf(rows, count);
        int[] starts = new int[(1 << CLUSTER_BITS) + 1];
        for (int row : original) {
            starts[ColumnCondition.hash(codes[row], CLUSTER_BITS) + 1]++;
        }
        for (int i = 1; i < starts.length; i++) {
            starts[i] += starts[i - 1];
        }
        for (int row : original) {
            rows[starts[ColumnCondition.hash(codes[row], CLUSTER_BITS)]++] = row;
        }
    }

    private int endOfBin(long[] times, int[] rows, int from, int limit) {
        long time = times[rows[from]];
        long step = time < WHOLE_MINUTES_SINCE ? 1 : stepMillis;
        long start = time - time % step;
        int to = from + 1;
        while (to < limit && times[rows[to]] >= start && times[rows[to]] < start + step) {
            to++;
        }
        return to;
    }

    private static int endOfEqual(List<Column> columns, int[] rows, int from, int limit) {
        int end = limit;
        for (Column column : columns.reversed()) {
            byte[] types = column.types();
            long[] codes = column.codes();
            int to = from + 1;
            while (to < end && codes[rows[to]] == codes[rows[from]] && types[rows[to]] == types[rows[from]]) {
                to++;
            }
            end = to;
        }
        return end;
    }

    private void add(
            Accumulator[] accumulators,
            @Nullable Column[] inputs,
            IntFunction<RawDocument> operands,
            int[] rows,
            int from,
            int to) {
        for (int i = 0; i < accumulators.length; i++) {
            Stage.Accumulated field = group.fields().get(i);
            Column column = inputs[i];
            BsonValue constant = field.input() instanceof Expression.Literal(var value) ? value : Values.MISSING;
            if (column != null) {
                accumulators[i].addRows(column, rows, from, to);
            } else if (!isDirect(field.input())) {
                for (int at = from; at < to; at++) {
                    context.interruption().check();
                    accumulators[i].add(evaluators.get(i).evaluate(operands.apply(rows[at])));
                }
            } else if (constant.equals(ONE)
                    && (field.kind().name().equals("$sum")
                            || field.kind().name().equals("$count"))) {
                accumulators[i].add(new BsonInt32(to - from));
            } else {
                for (int row = from; row < to; row++) {
                    accumulators[i].add(constant);
                }
            }
        }
    }
}
