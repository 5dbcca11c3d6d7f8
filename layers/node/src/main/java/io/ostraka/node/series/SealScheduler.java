package io.ostraka.node.series;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a pass over a changed time series once its writes pause, or after a minute. Passes take turns. Runs on the primary. */
@NullMarked
public final class SealScheduler implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(SealScheduler.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration MAX_DELAY = Duration.ofMinutes(1);
    private static final int MIN_DOCUMENTS = 1_000;
    /** Every pass examines the rows that cannot be sealed again, so each delays the next pass. */
    private static final long DELAY_NANOS_PER_SKIPPED_ROW = 20_000;

    private record Contents(Totals totals, long highestNumber, CollectionEntry definition) {}

    private static final class State {
        @Nullable
        Contents polled;

        @Nullable
        Contents sealed;

        @Nullable
        SeriesSealer pass;

        long earliestNanos;

        State(long nanos) {
            earliestNanos = nanos;
        }
    }

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final BackgroundScheduler background;
    private final BooleanSupplier enabled;

    private final Map<Integer, State> states = new TreeMap<>();

    public SealScheduler(
            WriteUnits units,
            Snapshots snapshots,
            PlacementGuard guard,
            BackgroundScheduler background,
            BooleanSupplier enabled) {
        this.units = units;
        this.snapshots = snapshots;
        this.guard = guard;
        this.background = background;
        this.enabled = enabled;
    }

    @Override
    public Trigger run(Operation operation) {
        long seen = snapshots.progress().catalogChanges();
        if (snapshots.catalog().all(CollectionTrait.TIME_SERIES).isEmpty()) {
            return Trigger.on(snapshots.progress().catalogChangeAfter(seen));
        }
        poll(operation);
        Deadline nextPoll = Deadline.in(background.clock(), POLL_INTERVAL.toMillis());
        while (!nextPoll.hasPassed()
                && enabled.getAsBoolean()
                && states.values().stream().anyMatch(state -> state.pass != null)) {
            states.values().forEach(state -> step(state, operation));
        }
        return Trigger.after(Duration.ofNanos(nextPoll.nanosLeft()));
    }

    private void poll(Operation operation) {
        long now = background.clock().nanos();
        try (Snapshot snapshot = snapshots.open()) {
            states.keySet().removeIf(ident -> snapshot.catalog().byIdent(ident).isEmpty());
            for (CollectionEntry series : snapshot.catalog().all(CollectionTrait.TIME_SERIES)) {
                State state = states.computeIfAbsent(series.ident(), _ -> new State(now));
                Contents contents = new Contents(snapshot.totals(series), snapshot.highestNumber(series), series);
                boolean worthwhile = contents.totals().documents() >= MIN_DOCUMENTS
                        || snapshot.store().isSealed(series.ident());
                boolean changed = !contents.equals(state.sealed) || !series.isInSeriesOrder();
                boolean due = now - state.earliestNanos >= (contents.equals(state.polled) ? 0 : MAX_DELAY.toNanos());
                if (state.pass == null && worthwhile && changed && due) {
                    state.pass = new SeriesSealer(units, guard, series, operation);
                    state.sealed = contents;
                } else if (!changed && due) {
                    state.earliestNanos = now;
                }
                state.polled = contents;
            }
        }
    }

    private void step(State state, Operation operation) {
        SeriesSealer pass = state.pass;
        if (pass == null) {
            return;
        }
        long began = background.clock().nanos();
        // A step that throws has advanced its pass without committing, so a new pass must follow.
        Contents target = state.sealed;
        state.pass = null;
        state.sealed = null;
        try {
            if (pass.step()) {
                state.pass = pass;
            } else {
                state.earliestNanos = began + pass.skipped() * DELAY_NANOS_PER_SKIPPED_ROW;
            }
            state.sealed = target;
        } catch (CommandException | StorageFailure e) {
            operation.checkAlive();
            state.earliestNanos = began + MAX_DELAY.toNanos();
            LogEvent.log(
                    LOG.atInfo(),
                    20_001_680,
                    "Sealing of time series {namespace} failed and will be retried: {reason}",
                    Objects.requireNonNull(state.polled).definition().namespace(),
                    e.getMessage());
        }
        background.pace(began, operation);
    }
}
