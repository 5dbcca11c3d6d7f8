package io.ostraka.query.execute;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the plan that won an earlier trial, and switches to another if it proves wrong for this query's values.
 *
 * <p>Until the plan has returned as many rows as a trial needs, each doubling of its work lets the others try with a fraction of
 * that work. One that finishes takes over and omits the rows already returned. Both read the same snapshot. Not thread-safe.
 */
@NullMarked
public final class AdaptivePlan implements Source.Walk<Row> {
    private static final long FIRST_REVIEW_STEPS = 32;

    /** A plan that takes no more steps per row cannot be beaten by much. */
    private static final long EFFICIENT_STEPS_PER_ROW = 3;

    /** The other plans get half of the steps while these are few and unexpected, and otherwise a sixteenth. */
    private static final long FEW_STEPS = 2_048;

    private static final int SMALL_SHARE = 16;

    /**
     * The plans that may take over.
     *
     * @param source reads for their trials
     * @param expectedSteps the most steps after which this shape's plan was still the best; shared between queries
     * @param onSwitch receives the trial of a plan that takes over
     */
    public record Alternatives(
            FindQuery query,
            List<PlanNode> plans,
            Source source,
            AtomicLong expectedSteps,
            Consumer<Trial.Score> onSwitch) {}

    /** Unwinds the running plan. */
    private static final class Switch extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final transient Trial.Score winner;

        Switch(Trial.Score winner) {
            super(null, null, false, false);
            this.winner = winner;
        }
    }

    private final Alternatives alternatives;
    private final RunContext context;
    private final BiFunction<PlanNode, RunContext, Source.Walk<Row>> opener;
    private final List<RecordId> returned = new ArrayList<>();
    private Set<RecordId> omitted = Set.of();
    private Source.Walk<Row> rows;
    private boolean watching;
    private long steps;
    private long nextReview = FIRST_REVIEW_STEPS;
    private long remaining = Long.MAX_VALUE;

    AdaptivePlan(
            PlanNode plan,
            Alternatives alternatives,
            RunContext context,
            BiFunction<PlanNode, RunContext, Source.Walk<Row>> opener) {
        this.alternatives = alternatives;
        this.context = context;
        this.opener = opener;
        rows = opener.apply(plan, context.with((RunContext.Interruption) this::step));
        watching = true;
    }

    private void step() {
        context.interruption().check();
        if (watching && ++steps == nextReview) {
            nextReview *= 2;
            review();
        }
    }

    private void review() {
        FindQuery query = alternatives.query();
        // Another plan would skip or sample other documents than the returned rows assume.
        if (steps <= EFFICIENT_STEPS_PER_ROW * returned.size()
                || (!returned.isEmpty() && (query.skip() > 0 || Filters.hasExpression(query.filter())))) {
            return;
        }
        boolean unexpected = steps > alternatives.expectedSteps().get() && steps <= FEW_STEPS;
        long budget =
                steps / (unexpected ? 2 : SMALL_SHARE * alternatives.plans().size());
        if (budget >= FIRST_REVIEW_STEPS / 2) {
            Optional<Trial.Score> winner = Trial.within(budget, alternatives.plans(), alternatives.source(), context);
            if (winner.isPresent()) {
                throw new Switch(winner.get());
            }
            alternatives.expectedSteps().accumulateAndGet(steps, Math::max);
        }
    }

    @Override
    public @Nullable Row next() {
        if (watching) {
            try {
                Row row = rows.next();
                if (row != null) {
                    returned.add(row.id());
                }
                watching = returned.size() < Trial.ROWS_ENOUGH;
                return row;
            } catch (Switch change) {
                switchTo(change.winner.plan());
                alternatives.onSwitch().accept(change.winner);
            } catch (CommandException failed) {
                switchTo(fallback(failed).orElseThrow(() -> failed));
            }
        }
        Row row = remaining-- > 0 ? rows.next() : null;
        while (row != null && !omitted.isEmpty() && omitted.contains(row.id())) {
            row = rows.next();
        }
        return row;
    }

    /** Returns a plan that takes its order from an index, if a sort that may not spill has exceeded its memory. */
    private Optional<PlanNode> fallback(CommandException failure) {
        return failure.code() == ErrorCode.QUERY_EXCEEDED_MEMORY_LIMIT_NO_DISK_USE_ALLOWED && returned.isEmpty()
                ? alternatives.plans().stream().filter(plan -> !sorts(plan)).findFirst()
                : Optional.empty();
    }

    private static boolean sorts(PlanNode plan) {
        return plan instanceof PlanNode.Sort || plan.children().stream().anyMatch(AdaptivePlan::sorts);
    }

    private void switchTo(PlanNode plan) {
        watching = false;
        rows.close();
        rows = opener.apply(plan, context);
        omitted = new HashSet<>(returned);
        if (alternatives.query().limit() > 0) {
            remaining = alternatives.query().limit() - returned.size();
        }
    }

    @Override
    public long skip(long count) {
        long skipped = 0;
        for (; skipped < count && (watching || !omitted.isEmpty()); skipped++) {
            if (next() == null) {
                return skipped;
            }
        }
        return skipped + rows.skip(count - skipped);
    }

    @Override
    public void close() {
        rows.close();
    }
}
