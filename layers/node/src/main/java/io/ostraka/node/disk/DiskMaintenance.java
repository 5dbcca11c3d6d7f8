package io.ostraka.node.disk;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Waiting;
import io.ostraka.node.apply.HistoryLimits;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.Engine;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.DiskState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One round of freeing disk space and scrubbing. It blocks in RocksDB, so it needs a platform thread. */
@NullMarked
public final class DiskMaintenance implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(DiskMaintenance.class);
    private static final long ROUND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PLAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long TRUNCATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Less than this is not worth a flush. */
    private static final long MIN_BYTES = 8 << 20;

    private final Engine engine;
    private final StateMachine machine;
    private final Compactor compactor;
    private final Supplier<Optional<RaftGroup>> group;
    private final Consumer<Operation> requestNoop;
    private final BackgroundScheduler background;
    private final DiskMonitor monitor;
    private final Function<Boolean, HistoryLimits> history;
    private final Clock clock;

    private final Scrubber scrubber;
    private long plannedNanos;
    private long truncationNanos;
    private volatile boolean wasLow;

    /** {@code requestNoop} makes the primary write a no-op, which advances the Raft log. */
    public DiskMaintenance(
            Engine engine,
            StateMachine machine,
            Compactor compactor,
            Supplier<Optional<RaftGroup>> group,
            Consumer<Operation> requestNoop,
            DiskMonitor monitor,
            Function<Boolean, HistoryLimits> history,
            BackgroundScheduler background) {
        this.history = history;
        this.engine = engine;
        this.machine = machine;
        this.compactor = compactor;
        this.group = group;
        this.requestNoop = requestNoop;
        this.background = background;
        this.monitor = monitor;
        clock = background.clock();
        scrubber = new Scrubber(engine.files(), group, background, clock);
        plannedNanos = clock.nanos();
        truncationNanos = plannedNanos;
    }

    public Scrubber scrubber() {
        return scrubber;
    }

    /** Whether the last round found the free space below the reserve. */
    public boolean wasLow() {
        return wasLow;
    }

    /** Rounds start once a second, because the scrubber reads one second's worth of bytes in each. */
    @Override
    public Trigger run(Operation operation) {
        long nextRound = clock.nanos() + Waiting.untilNextRound(clock, ROUND_INTERVAL_NANOS);
        try {
            scrubber.step();
            if (!engine.files().isFrozen()) {
                freeSpace(operation);
                engine.files().unlessFrozen(this::restoreBallast);
            }
        } catch (CommandException | NoSuchFileException e) {
            LOG.debug("Disk maintenance was interrupted", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Trigger.after(Duration.ofNanos(Math.max(0, nextRound - clock.nanos())));
    }

    private void restoreBallast() {
        try {
            monitor.restoreBallast();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot create the ballast file", e);
        }
    }

    private void freeSpace(Operation operation) throws IOException {
        DiskMonitor.Status status = monitor.status();
        boolean low = status.state() != DiskState.NORMAL;
        if (low && !wasLow) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_908,
                    "Free disk space is below the reserve of {bytes} bytes",
                    status.reserveBytes());
        }
        wasLow = low;
        engine.files().unlessFrozen(() -> machine.expireHistory(history.apply(low)));
        long start = clock.nanos();
        if (low) {
            engine.files().unlessFrozen(machine::trimJournal);
            long unflushed = engine.files().processFlushBytes();
            if (unflushed >= 2 * MIN_BYTES && monitor.status().freeBytes() > unflushed) {
                engine.files().flushUnlessFrozen();
            }
        }
        if (low || start - plannedNanos >= PLAN_INTERVAL_NANOS) {
            plannedNanos = start;
            compactor.plan(low);
            engine.files().unlessFrozen(engine.files()::recordManifest);
        }
        for (long began = clock.nanos(); began - start < ROUND_NANOS && compactor.step(low); began = clock.nanos()) {
            operation.checkAlive();
            if (!low) {
                background.pace(began, operation);
            }
        }
        Optional<RaftGroup> raft = group.get();
        if (raft.isPresent()) {
            freeLogSpace(raft.get(), low, operation);
        }
    }

    private void freeLogSpace(RaftGroup raft, boolean low, Operation operation) throws IOException {
        raft.files().setDiskLow(low);
        if (low && monitor.status().freeBytes() < engine.files().flushBytes() + MIN_BYTES) {
            return;
        }
        raft.log().deleteUnusedCheckpoints();
        if (low
                && clock.nanos() - truncationNanos >= TRUNCATION_INTERVAL_NANOS
                && (raft.log().holdsCheckpoint() || size(raft.files().excessSegments().stream()) >= MIN_BYTES)
                && raft.log().startTruncation()) {
            truncationNanos = clock.nanos();
            if (raft.log().holdsCheckpoint()) {
                // Before data format 7, deleted tables stay until a checkpoint at a later log position.
                requestNoop.accept(operation);
            }
        }
    }

    private static long size(Stream<Path> files) {
        return files.mapToLong(file -> file.toFile().length()).sum();
    }
}
