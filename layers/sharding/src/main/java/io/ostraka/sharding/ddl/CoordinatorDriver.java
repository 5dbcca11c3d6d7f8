package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.lock.LockTable;
import io.ostraka.sharding.remote.ShardCaller;
import io.ostraka.sharding.stats.CopyCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, resumes and reports the coordinators of the config server primary. Each runs on its own virtual thread, under its locks,
 * and continues after its client has stopped waiting. Thread-safe.
 */
@NullMarked
public final class CoordinatorDriver implements AutoCloseable {
    /**
     * Retry intervals and timeouts.
     *
     * @param firstPauseMillis the pause before the second attempt of a step
     * @param lastPauseMillis the longest pause between attempts
     * @param resultMillis the interval at which a client's wait ends if a shard is unavailable
     * @param refusedMillis the time after which a client gets the error of a step that cannot be rolled back
     */
    public record Limits(long firstPauseMillis, long lastPauseMillis, long resultMillis, long refusedMillis) {
        public static final Limits DEFAULT =
                new Limits(20, 1_000, Timeouts.DDL_OUTAGE.millis(), Timeouts.DDL_REJECTED_STEP.millis());
    }

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorDriver.class);

    private final CoordinatorStore store;
    private final EffectExecutor executor;
    private final Reshardings reshardings;
    private final LockTable locks;
    private final ShardCaller shards;
    private final Clock clock;
    private final Limits limits;
    private final Executor threads;
    private final Operation background;
    private final CopyCounters copies = new CopyCounters();
    private final Map<BsonDocument, CoordinatorRun> running = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /** Creates the driver. After a step-down, {@code threads} must throw a {@link CommandException}. */
    public CoordinatorDriver(
            CatalogStore store,
            ClusterCatalog catalog,
            DatabaseSteps databaseSteps,
            ShardCaller shards,
            Clock clock,
            Limits limits,
            Executor threads) {
        this.shards = shards;
        this.clock = clock;
        this.limits = limits;
        this.threads = threads;
        locks = catalog.locks();
        reshardings = new Reshardings(catalog);
        background = Operation.ofProcess("DDL coordinator", "admin", Deadline.never(clock));
        StepRunner runner = new StepRunner(shards, clock, limits, threads, closed);
        this.store = new CoordinatorStore(store, runner);
        executor = new EffectExecutor(catalog, databaseSteps, runner, background, closed);
    }

    /** Takes a coordinator's locks, runs it and returns its reply. Joins an identical operation that is already running. */
    public BsonDocument run(Coordinator coordinator, Operation operation) {
        return run(coordinator, () -> coordinator, operation);
    }

    /**
     * Runs a coordinator that depends on metadata, which can change during the wait for its locks.
     *
     * @param underLocks throws if the operation is no longer valid, or returns the coordinator to run, with the same ID and locks
     */
    public BsonDocument run(Coordinator proposed, Supplier<Coordinator> underLocks, Operation operation) {
        return await(identical(proposed).orElseGet(() -> start(proposed, underLocks, operation)), operation);
    }

    /** Starts a procedure unless it is running. Returns its result, for {@link #await}. */
    public CompletableFuture<BsonDocument> start(Procedure procedure) {
        return start(procedure, () -> procedure, background);
    }

    private Optional<CompletableFuture<BsonDocument>> identical(Coordinator coordinator) {
        return Optional.ofNullable(running.get(coordinator.id()))
                .filter(run -> run.request().equals(coordinator.request()))
                .map(CoordinatorRun::result);
    }

    private CompletableFuture<BsonDocument> start(
            Coordinator proposed, Supplier<Coordinator> underLocks, Operation operation) {
        LockTable.Ticket ticket;
        try {
            ticket = locks.acquire(proposed.locks(), operation);
        } catch (CommandException rejected) {
            operation.checkAlive();
            return identical(proposed).orElseThrow(() -> rejected);
        }
        CoordinatorRun run;
        try {
            run = newRun(underLocks.get());
        } catch (RuntimeException invalid) {
            ticket.close();
            throw invalid;
        }
        // Only coordinators without locks can get here at the same time.
        CoordinatorRun earlier = running.putIfAbsent(proposed.id(), run);
        if (earlier != null) {
            ticket.close();
            return earlier.result();
        }
        launch(run, ticket, new Event.Started());
        return run.result();
    }

    /** Resumes the stored coordinators. Call it once, before any command runs. */
    public void resume() {
        List<Runnable> launches = new ArrayList<>();
        for (Coordinator coordinator : store.all().stream()
                .sorted(Comparator.comparingInt(this::resumeOrder))
                .toList()) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_052,
                    "Resuming DDL operation {operation} from state {state}",
                    coordinator.id().toJson(),
                    coordinator.toBson().get("state"));
            CoordinatorRun run = newRun(coordinator);
            running.put(coordinator.id(), run);
            LockTable.Ticket ticket = locks.enqueue(coordinator.locks());
            launches.add(() -> launch(run, ticket, new Event.Resumed()));
        }
        // All are queued first, so that the steps of one cannot take the locks of another.
        launches.forEach(Runnable::run);
    }

    /** Earlier releases stored operations that conflict, and made one fail or wait at a later step. That one resumes last. */
    private int resumeOrder(Coordinator coordinator) {
        return switch (coordinator) {
            case ReshardCollection resharding ->
                resharding.isBeginning() && !reshardings.isOpen(resharding.plan()) ? 2 : 0;
            case MovePrimary _ -> 2;
            default -> 1;
        };
    }

    private CoordinatorRun newRun(Coordinator coordinator) {
        return new CoordinatorRun(coordinator, store, executor, new Refusals(clock), limits.refusedMillis);
    }

    private void launch(CoordinatorRun run, LockTable.Ticket ticket, Event first) {
        if (run.coordinator() instanceof ReshardCollection resharding) {
            ReshardPlan plan = resharding.plan();
            resharding.count(copies, run.result());
            ticket.onAbort(() -> reshardings.abortIfOpen(plan));
            ticket.rejectWith(request -> reshardings.rejection(plan, request));
        } else {
            ticket.onAbort(run::abortBuild);
        }
        try {
            threads.execute(() -> drive(run, ticket, first));
        } catch (CommandException steppedDown) {
            fail(run, ticket, steppedDown);
        }
    }

    /** Releases the locks before the reply, so that the client's next command does not meet them. */
    private void drive(CoordinatorRun run, LockTable.Ticket ticket, Event first) {
        Coordinator finished;
        try {
            ticket.awaitGrant(background);
            finished = run.toEnd(first);
        } catch (RuntimeException e) {
            fail(run, ticket, e);
            return;
        }
        finished.successor()
                .ifPresentOrElse(
                        successor -> {
                            CoordinatorRun next = newRun(successor);
                            running.put(successor.id(), next);
                            launch(next, locks.inherit(successor.locks()), new Event.Resumed());
                        },
                        () -> running.remove(finished.id(), run));
        ticket.close();
        try {
            run.result().complete(finished.result());
        } catch (CommandException failed) {
            run.result().completeExceptionally(failed);
        }
    }

    private void fail(CoordinatorRun run, LockTable.Ticket ticket, RuntimeException cause) {
        BsonDocument id = run.coordinator().id();
        running.remove(id, run);
        if (cause instanceof CommandException) {
            ticket.close();
            run.result().completeExceptionally(closed.isDone() ? StepRunner.steppedDown() : cause);
            return;
        }
        LogEvent.log(
                LOG.atError(),
                20_000_051,
                "DDL operation {operation} stopped and will resume after a restart",
                id.toJson(),
                cause);
        if (mayBeStored(id)) {
            ticket.markStopped(String.valueOf(cause.getMessage()));
            run.result()
                    .completeExceptionally(new IllegalStateException(
                            "The DDL operation has stopped, but may still take effect under the next config server primary. Cause: "
                                    + cause.getMessage(),
                            cause));
        } else {
            ticket.close();
            run.result().completeExceptionally(cause);
        }
    }

    private boolean mayBeStored(BsonDocument id) {
        try {
            return store.contains(id);
        } catch (RuntimeException unreadable) {
            return true;
        }
    }

    /** Waits for an operation's result, until the client's deadline or a kill. The operation continues after either. */
    public BsonDocument await(CompletableFuture<BsonDocument> result, Operation operation) {
        Optional<String> outage = Optional.empty();
        try {
            while (!result.isDone() && outage.isEmpty()) {
                if (!operation.waitFor(result, TimeUnit.MILLISECONDS.toNanos(limits.resultMillis))) {
                    outage = shards.recentOutage();
                }
            }
        } catch (CommandException interrupted) {
            if (closed.isDone()) {
                throw StepRunner.steppedDown();
            }
            if (interrupted.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                throw interrupted;
            }
            outage = shards.recentOutage();
        }
        if (!result.isDone()) {
            throw ErrorCode.MAX_TIME_MS_EXPIRED.because(
                    "operation exceeded time limit%s; the DDL operation continues in the background",
                    outage.map(reason -> ": " + reason).orElse(""));
        }
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof CommandException failed) {
                throw failed;
            }
            throw e.getCause() instanceof IllegalStateException stopped
                    ? stopped
                    : new IllegalStateException(e.getCause());
        }
    }

    /** Waits for an operation if it is stored. Throws its error. */
    public void awaitFinished(BsonDocument id, Operation operation) {
        Optional<CompletableFuture<BsonDocument>> result = isUnfinished(id) ? resultOf(id) : Optional.empty();
        if (result.isPresent()) {
            var _ = await(result.get(), operation);
        } else if (isUnfinished(id) && !running.containsKey(id)) {
            throw closed.isDone()
                    ? StepRunner.steppedDown()
                    : ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                            "DDL operation %s is unfinished. See the log of the config server primary.", id);
        }
    }

    /**
     * Aborts the build of some indexes, and waits for its rollback.
     *
     * @param names the indexes; empty for any
     * @return whether there was such a build
     */
    public boolean abortBuild(Namespace namespace, Optional<List<String>> names, Operation operation) {
        boolean aborted = false;
        while (true) {
            CoordinatorRun build = running.get(ChangeCollection.id(namespace));
            if (build == null || !ChangeCollection.builds(build.request(), names)) {
                return aborted;
            }
            aborted = true;
            build.abortBuild();
            if (build.result().isDone()) {
                operation.sleep(Duration.ofMillis(limits.lastPauseMillis)); // A shard rejects the rollback.
            } else {
                var _ = operation.waitFor(build.result(), Long.MAX_VALUE);
            }
        }
    }

    /** Returns the arguments of a running operation. */
    public Optional<BsonDocument> running(BsonDocument id) {
        return Optional.ofNullable(running.get(id)).map(CoordinatorRun::request);
    }

    /** Returns the future result of a running operation, for {@link #await}. The caller must not complete it. */
    public Optional<CompletableFuture<BsonDocument>> resultOf(BsonDocument id) {
        return Optional.ofNullable(running.get(id)).map(CoordinatorRun::result);
    }

    /** Returns the error of a step that a running operation is repeating. */
    public Optional<CommandException> refusal(BsonDocument id) {
        return Optional.ofNullable(running.get(id)).flatMap(CoordinatorRun::refusal);
    }

    /** Whether an operation has started and not finished, under this primary or an earlier one. */
    public boolean isUnfinished(BsonDocument id) {
        return store.contains(id);
    }

    /** Whether a stored operation may still need a write block on a collection. */
    public boolean isChanging(Namespace namespace) {
        return store.all().stream().map(Coordinator::locks).anyMatch(held -> held.covers(namespace));
    }

    /** Returns the ID of a coordinator that would also drop a new database of this name. */
    public Optional<BsonDocument> unfinishedDrop(String database) {
        return Stream.of(DropDatabaseSequence.TYPE, DropDatabase.TYPE)
                .map(type -> Coordinator.id(type, database))
                .filter(this::isUnfinished)
                .findFirst();
    }

    /** Describes the coordinators that have no stored document, for {@code $currentOp}. */
    public List<BsonDocument> describeProcedures() {
        return running.values().stream()
                .flatMap(run -> run.coordinator() instanceof Procedure procedure
                        ? procedure.describe().stream()
                        : Stream.empty())
                .toList();
    }

    /** The counters of reshardings and collection moves. */
    public CopyCounters copies() {
        return copies;
    }

    /** Stops all coordinators. The next primary resumes the stored ones. */
    @Override
    public void close() {
        closed.complete(null);
        locks.close();
        background.kill(StepRunner.steppedDown());
    }
}
