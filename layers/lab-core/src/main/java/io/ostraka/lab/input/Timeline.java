package io.ostraka.lab.input;

import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.TimeSpan;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToDoubleBiFunction;
import org.jspecify.annotations.NullMarked;

/** Counts logged operations over time in bounded memory, to find a burst that makes up most of them. */
@NullMarked
final class Timeline {
    private static final int MAX_PERIODS = 1_024;

    /** A burst has this many times its share of the operations, by statements or by time. */
    private static final int BURST_FACTOR = 10;

    /** With fewer statements outside a burst, there is no other workload to plan for. */
    private static final int MIN_OTHER_STATEMENTS = 100;

    private record Period(long first, long last, long statements, long operations) {
        Period plus(Period other) {
            return new Period(
                    Math.min(first, other.first),
                    Math.max(last, other.last),
                    statements + other.statements,
                    operations + other.operations);
        }
    }

    private TreeMap<Long, Period> periods = new TreeMap<>();

    /** Each period covers 2 to this power milliseconds. */
    private int scale;

    /** Adds one statement, which counts once for each document that it inserts. */
    void add(long millis, long operations) {
        periods.merge(millis >> scale, new Period(millis, millis, 1, operations), Period::plus);
        while (periods.size() > MAX_PERIODS) {
            TreeMap<Long, Period> coarser = new TreeMap<>();
            periods.forEach((index, period) -> coarser.merge(index >> 1, period, Period::plus));
            periods = coarser;
            scale++;
        }
    }

    /** Describes the burst that holds most operations: a few large batches, or a short time. */
    Optional<String> burstWarning() {
        return periods.values().stream()
                .reduce(Period::plus)
                .flatMap(all -> densest(all, (part, whole) -> (double) part.statements / whole.statements)
                        .or(() -> densest(
                                all, (part, whole) -> (part.last - part.first + 1.0) / (whole.last - whole.first + 1)))
                        .map(burst -> "One burst has " + Formats.percent((double) burst.operations / all.operations)
                                + " of the logged operations: " + Formats.count(burst.operations) + " in "
                                + Formats.decimal((burst.last - burst.first) / 1_000.0)
                                + " s, counting each inserted document. The keys are chosen for it. If it is an import or another one-time job, add --exclude "
                                + new TimeSpan(burst.first, burst.last) + "."));
    }

    /** Finds the consecutive periods whose share of the operations most exceeds their share of a measure. */
    private Optional<Period> densest(Period all, ToDoubleBiFunction<Period, Period> share) {
        List<Period> list = List.copyOf(periods.values());
        Period best = list.getFirst();
        double largest = 0;
        for (int from = 0; from < list.size(); from++) {
            Period run = list.get(from);
            for (int to = from; to < list.size(); to++) {
                run = to == from ? run : run.plus(list.get(to));
                double excess = (double) run.operations / all.operations - BURST_FACTOR * share.applyAsDouble(run, all);
                if (excess > largest) {
                    largest = excess;
                    best = run;
                }
            }
        }
        return largest > 0
                        && 2 * best.operations > all.operations
                        && all.statements - best.statements >= MIN_OTHER_STATEMENTS
                ? Optional.of(best)
                : Optional.empty();
    }
}
