package io.ostraka.node.disk;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.HistoryLimits;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.set.ReplicaSet;
import io.ostraka.node.view.Views;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.Engine;
import io.ostraka.storage.SmallTableMerger;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.DiskState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Frees disk space and scrubs on a background thread. Thread-safe. */
@NullMarked
public final class DiskMaintenance implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskMaintenance.class);
    private static final long PLAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long TRUNCATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Less than this is not worth a flush. */
    private static final long MIN_BYTES = 8 << 20;

    private final Engine engine;
    private final StateMachine machine;
    private final ReplicaSet set;
    private final DiskMonitor monitor;
    private final Function<Boolean, HistoryLimits> history;
    private final Clock clock;
    private final SpaceReclaimer reclaimer;
    private final SmallTableMerger merger;
    private final Scrubber scrubber;
    private final Operation operation;
    private final AtomicBoolean running = new AtomicBoolean();
    private final ExecutorService worker = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("disk-maintenance").factory());
    private long plannedNanos;
    private long truncationNanos;
    private volatile boolean wasLow;

    public DiskMaintenance(
            Engine engine,
            StateMachine machine,
            Views views,
            ReplicaSet set,
            DiskMonitor monitor,
            Function<Boolean, HistoryLimits> history,
            Clock clock) {
        this.history = history;
        this.engine = engine;
        this.machine = machine;
        this.set = set;
        this.monitor = monitor;
        this.clock = clock;
        reclaimer = new SpaceReclaimer(engine, machine, views, clock);
        merger = new SmallTableMerger(engine);
        scrubber = new Scrubber(engine.files(), set::raft, set.background(), clock);
        operation = Operation.ofProcess("disk maintenance", "admin", Deadline.never(clock));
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

    /** Starts a round unless one is running. Called once a second. */
    public void tick() {
        if (worker.isShutdown() || !running.compareAndSet(false, true)) {
            return;
        }
        if (Thread.currentThread().isVirtual()) {
            run(); // A simulation must schedule all work itself.
        } else {
            worker.execute(this::run);
        }
    }

    private void run() {
        try {
            scrubber.step();
            if (!engine.files().isFrozen()) {
                freeSpace();
                engine.files().unlessFrozen(this::restoreBallast);
            }
        } catch (CommandException | NoSuchFileException e) {
            LOG.debug("Disk maintenance was interrupted", e);
        } catch (IOException | RuntimeException e) {
            if (!worker.isShutdown()) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_907,
                        "Disk maintenance failed and will be retried: {reason}",
                        e.toString());
            }
        } finally {
            running.set(false);
        }
    }

    private void restoreBallast() {
        try {
            monitor.restoreBallast();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot create the ballast file", e);
        }
    }

    private void freeSpace() throws IOException {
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
            reclaimer.plan(low);
            engine.files().unlessFrozen(engine.files()::recordManifest);
        }
        for (long began = clock.nanos();
                began - start < ROUND_NANOS && (reclaimer.step() || (!low && merger.step()));
                began = clock.nanos()) {
            operation.checkAlive();
            if (!low) {
                set.background().pace(began, operation);
            }
        }
        Optional<RaftGroup> raft = set.raft();
        if (raft.isPresent()) {
            freeLogSpace(raft.get(), low);
        }
    }

    private void freeLogSpace(RaftGroup raft, boolean low) throws IOException {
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
                set.askForNoop(operation);
            }
        }
    }

    private static long size(Stream<Path> files) {
        return files.mapToLong(file -> file.toFile().length()).sum();
    }

    /** Starts no more work. Closing the engine ends a running compaction. */
    public void stop() {
        worker.shutdown();
        operation.kill(ErrorCode.INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown"));
    }

    /** Waits for the thread. Call it after closing the engine. */
    @Override
    public void close() {
        worker.close();
    }
}
