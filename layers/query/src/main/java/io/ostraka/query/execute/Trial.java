package io.ostraka.query.execute;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds out which of several plans does least: all of them may look at a few entries and documents, then at four times as many,
 * until one has given enough or all it has. What they find is thrown away.
 */
public final class Trial {
    /** Rows after which a plan has shown how good it is. */
    static final int ROWS_ENOUGH = 101;

    /** Entries and documents that each plan may look at first, and at the end. */
    private static final long WORKS_FIRST = 64;

    private static final long WORKS_PER_SEEK = 4;
    private static final long WORKS_MAX = 10_000;

    /**
     * What one plan did.
     *
     * @param counters what it looked at and gave
     * @param finished whether it gave enough rows, or all
     */
    public record Score(PlanNode plan, NodeCounters counters, boolean finished) {
        /** Entries and documents examined, plus the cost of seeks. */
        public long works() {
            return counters.keysExamined() + counters.docsExamined() + WORKS_PER_SEEK * counters.seeks();
        }

        public long returned() {
            return counters.returned();
        }

        /** Works for each row; the fewer, the better. */
        double cost() {
            return (double) (works() + 1) / (returned() + 1);
        }
    }

    /** How it ended: the best plan first. */
    public record Outcome(Score best, List<Score> others) {
        public Outcome {
            others = List.copyOf(others);
        }
    }

    /** Ends a plan that has looked at enough. */
    private static final class Enough extends RuntimeException {
        private static final long serialVersionUID = 1;

        Enough() {
            super("the trial is over", null, false, false);
        }
    }

    private final Source source;
    private final RunContext context;

    private final int rowsWanted;

    private Trial(Source source, RunContext context, int rowsWanted) {
        this.rowsWanted = rowsWanted;
        this.source = source;
        this.context = context;
    }

    /**
     * Tries plans.
     *
     * @param plans at least one, the likeliest first: it wins where nothing else decides
     */
    public static Outcome of(List<PlanNode> plans, Source source, RunContext context) {
        return new Trial(source, context, ROWS_ENOUGH).run(plans);
    }

    /** Returns the best of the plans that finish within a number of steps. */
    static Optional<Score> within(long steps, List<PlanNode> plans, Source source, RunContext context) {
        return new Trial(source, context, ROWS_ENOUGH).within(steps, plans);
    }

    private Optional<Score> within(long steps, List<PlanNode> plans) {
        return plans.stream()
                .map(plan -> score(plan, steps))
                .filter(Score::finished)
                .min(Comparator.comparingLong(Score::works));
    }

    /** Returns the position of the plan that reaches its end soonest, or 0 if all are long. */
    public static int shortest(List<PlanNode> plans, Source source, RunContext context) {

        for (long steps = WORKS_FIRST / 4; steps <= WORKS_MAX / 4; steps *= 4) {
            Optional<Score> best = new Trial(source, context, Integer.MAX_VALUE).within(steps, plans);
            if (best.isPresent()) {
                return plans.indexOf(best.get().plan());
            }
        }
        return 0;
    }

    private Outcome run(List<PlanNode> plans) {
        for (long works = WORKS_FIRST; ; works = Math.min(WORKS_MAX, 4 * works)) {
            List<Score> scores = new ArrayList<>();
            long budget = works;
            for (PlanNode plan : plans) {
                Score score = score(plan, budget);
                scores.add(score);
                budget = score.finished ? Math.min(budget, score.works() + 1) : budget;
            }
            if (works == WORKS_MAX || scores.stream().anyMatch(Score::finished)) {
                return outcome(scores);
            }
        }
    }

    private static Outcome outcome(List<Score> scores) {
        Score best = null;
        for (Score each : scores) {
            boolean better = best == null
                    || each.finished && !best.finished
                    || each.finished == best.finished
                            && (each.finished ? each.works() < best.works() : each.cost() < best.cost());
            best = better ? each : best;
        }
        List<Score> others = new ArrayList<>(scores);
        others.remove(best);
        return new Outcome(best, others);
    }

    private Score score(PlanNode plan, long most) {
        long[] left = {most};
        RunContext.Interruption limited = () -> {
            context.interruption().check();
            if (left[0]-- <= 0) {
                throw new Enough();
            }
        };
        try (Execution execution =
                Execution.open(plan, source, context.with(limited).with(SpillSpace.NONE))) {
            boolean finished = false;
            try {
                Row row = execution.next();
                for (int rows = 1; row != null && rows < rowsWanted; rows++) {
                    row = execution.next();
                }
                finished = most >= WORKS_MAX
                        || WORKS_PER_SEEK * execution.counters().seeks() <= most;
            } catch (Enough over) {
                finished = false;
            } catch (CommandException failed) {
                // What does not fit into memory, or is no valid question of a document, shows when the plan is run.
                finished = false;
            }
            return new Score(plan, execution.counters(), finished);
        }
    }
}
