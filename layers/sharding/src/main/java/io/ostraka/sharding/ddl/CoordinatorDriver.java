package io.ostraka.sharding.ddl;

import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.node.write.NewDocument;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.MovePlans;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.ShapeChanges;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.remote.ShardCaller;
import io.ostraka.sharding.stats.CopyCounters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives coordinators on the leader of the config servers: one virtual thread each, the stored document first, then
 * the effects. What fails because something is away is tried again until it is back.
 */
public final class CoordinatorDriver implements AutoCloseable {
    /** The collection of running changes. */
    public static final String COORDINATORS = ShapeChanges.COORDINATORS;

    /** The lock for changes of the shards or their zones. No database can have this name. */
    public static final String SHARDS_LOCK = "$shards";

    /** What people read of those that copy collections. */
    private static final String RESHARDINGS = "reshardingOperations";

    /**
     * Bounds of waits.
     *
     * @param firstPauseMillis before the second attempt
     * @param lastPauseMillis the longest pause between attempts
     * @param lockMillis how long a change waits for another one of the same collection
     * @param resultMillis the interval at which a client's wait ends if a shard is unavailable; the change goes on
     * @param refusedMillis after how long a client is told that a step is refused which must be done; the change goes on
     */
    public record Limits(
            long firstPauseMillis, long lastPauseMillis, long lockMillis, long resultMillis, long refusedMillis) {
        public static final Limits DEFAULT = new Limits(20, 1_000, 300_000, 3_600_000, 60_000);
    }

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorDriver.class);

    private final CatalogStore store;
    private final EffectExecutor executor;
    private final StepRunner runner;
    private final ShardCaller shards;
    private final Clock clock;
    private final Limits limits;
    private final Executor threads;
    private final DdlLocks locks = new DdlLocks();
    private final CopyCounters copies = new CopyCounters();
    private final Map<BsonDocument, Running> running = new ConcurrentHashMap<>();
    private final Map<BsonDocument, CompletableFuture<BsonDocument>> sequences = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /** @param stopped whether somebody wants it to go back, if it can */
    private record Running(
            BsonDocument request,
            List<ShardId> requiredShards,
            CompletableFuture<BsonDocument> result,
            AtomicBoolean stopped,
            Refusals refusals) {}

    /** @param threads makes a virtual thread a task, or throws a {@link CommandException} when this process leads no more */
    public CoordinatorDriver(
            CatalogStore store,
            CollectionChanges changes,
            Reshardings reshardings,
            MovePlans plans,
            ShardCaller shards,
            Clock clock,
            Limits limits,
            Executor threads) {
        this.store = store;
        runner = new StepRunner(shards, clock, limits, threads, closed);
        executor = new EffectExecutor(
                store, changes, new ReshardingEffects(reshardings, runner), plans, runner, locks, closed);
        this.shards = shards;
        this.clock = clock;
        this.limits = limits;
        this.threads = threads;
    }

    /**
     * Runs a change to its end. A change that is running already is joined; another one of the same namespace is
     * waited for.
     *
     * @param deadline of the caller; the change goes on after it
     * @return what the change replies with
     * @throws CommandException what stopped the change; 50 when the deadline passes; 24 if another change took too long
     */
    public BsonDocument run(Coordinator coordinator, Deadline deadline) {
        return run(coordinator, () -> {}, deadline);
    }

    /**
     * The same.
     *
     * @param check that what the change was made of still holds, asked when no other one can change it; throws if not
     */
    public BsonDocument run(Coordinator coordinator, Runnable check, Deadline deadline) {
        Running same = running.get(coordinator.id());
        if (same != null && isActive(same) && same.request().equals(coordinator.request())) {
            return await(same.result(), deadline);
        }
        locks.acquire(coordinator.holds(), deadline.atMost(limits.lockMillis));
        try {
            check.run();
        } catch (RuntimeException refused) {
            locks.release(coordinator.holds());
            throw refused;
        }
        Running mine = begun(coordinator);
        running.put(coordinator.id(), mine);
        begin(coordinator, new Event.Started(), mine);
        return await(mine.result(), deadline);
    }

    /**
     * Does something while no change of a collection, or of any of a database, runs, and none begins.
     *
     * @throws CommandException 24 if one takes too long
     */
    public <T> T whileStill(String name, Deadline deadline, Supplier<T> body) {
        return whileStill(List.of(name), deadline, body);
    }

    /** Runs an action under several DDL locks, which are taken together. */
    public <T> T whileStill(List<String> all, Deadline deadline, Supplier<T> body) {
        locks.acquire(all, deadline.atMost(limits.lockMillis));
        try {
            return body.get();
        } finally {
            locks.release(all);
        }
    }

    /** Runs a sequence of coordinators that continues after its caller's deadline. An identical running request is joined. */
    public BsonDocument runSequence(BsonDocument request, Supplier<BsonDocument> steps, Deadline deadline) {
        CompletableFuture<BsonDocument> result = sequences.compute(
                request,
                (_, same) -> same != null && !same.isDone() ? same : CompletableFuture.supplyAsync(steps, threads));
        var _ = result.whenComplete((_, _) -> sequences.remove(request, result));
        return await(result, deadline);
    }

    /** A finished operation stays registered briefly after its reply. It must not be joined or block the next request. */
    private static boolean isActive(Running operation) {
        return !operation.result().isDone() || operation.refusals().last().isPresent();
    }

    private void begin(Coordinator coordinator, Event first, Running mine) {
        try {
            threads.execute(() -> drive(coordinator, first, mine));
        } catch (CommandException over) {
            mine.result().completeExceptionally(over);
            end(coordinator, mine);
        }
    }

    private void end(Coordinator coordinator, Running mine) {
        running.remove(coordinator.id(), mine);
        locks.release(coordinator.holds());
    }

    private Running begun(Coordinator coordinator) {
        Running begun = new Running(
                coordinator.request(),
                coordinator.requiredShards(),
                new CompletableFuture<>(),
                new AtomicBoolean(),
                new Refusals(clock));
        if (coordinator instanceof ReshardCollection copying) {
            copying.count(copies, begun.result());
        }
        return begun;
    }

    /** How often collections were copied as a whole. */
    public CopyCounters copies() {
        return copies;
    }

    /** Who carries out procedures, from now on. */
    public void carryOutBy(Jobs procedures, Consumer<String> dropDatabase) {
        executor.carryOutBy(procedures, dropDatabase);
    }

    /**
     * Whether a change of a collection is not over, by what is stored. True also for one that waits for nothing but its own
     * end.
     */
    public boolean isChanging(Namespace namespace) {
        return store.find(COORDINATORS, new BsonDocument()).stream()
                .flatMap(stored -> read(stored).holds().stream())
                .anyMatch(name -> DdlLocks.conflict(name, namespace.toString()));
    }

    /** What the change of an id was asked for with, while it runs. */
    public Optional<BsonDocument> running(BsonDocument id) {
        return Optional.ofNullable(running.get(id))
                .filter(CoordinatorDriver::isActive)
                .map(Running::request);
    }

    /** What keeps the running change of an id from going on, if it must and cannot. */
    public Optional<CommandException> refusal(BsonDocument id) {
        return Optional.ofNullable(running.get(id))
                .flatMap(found -> found.refusals().last());
    }

    /**
     * Waits for the end of the change of an id.
     *
     * @throws CommandException what stopped it; 50 when the deadline passes; 4 NoSuchKey if none runs
     */
    public BsonDocument join(BsonDocument id, Deadline deadline) {
        Running found = running.get(id);
        if (found == null) {
            throw ErrorCode.NO_SUCH_KEY.because("DDL operation %s is not running", id);
        }
        return await(found.result(), deadline);
    }

    /**
     * Aborts the building of indexes of a collection, and waits until nothing is left of it.
     *
     * @param names of the indexes in whose way it is; any, if empty
     * @return whether one was being built
     * @throws CommandException 50 when the deadline passes
     */
    public boolean abortBuild(Namespace namespace, Optional<List<String>> names, Deadline deadline) {
        boolean any = false;
        while (true) {
            Running found = running.get(ShapeChanges.id(namespace));
            if (found == null || !ChangeCollection.builds(found.request(), names)) {
                return any;
            }
            any = true;
            found.stopped().set(true);
            awaitShape(namespace, deadline);
            if (deadline.hasPassed()) {
                throw MAX_TIME_MS_EXPIRED.because("operation exceeded time limit; an index build is being aborted");
            }
        }
    }

    /** Waits, as long as the deadline allows, until no indexes or options of a collection are being changed. */
    public void awaitShape(Namespace namespace, Deadline deadline) {
        Running found = running.get(ShapeChanges.id(namespace));
        if (found != null) {
            try {
                BsonDocument unused = await(found.result(), deadline);
            } catch (CommandException ended) {
                LOG.debug("the change of {} has ended, or is waited for no more: {}", namespace, ended.getMessage());
            }
        }
    }

    /** Goes on with the changes another leader left. Called once, before anything else may run. */
    public void resume() {
        List<Runnable> starts = new ArrayList<>();
        for (BsonDocument stored : store.find(COORDINATORS, new BsonDocument())) {
            Coordinator coordinator = read(stored);
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_052,
                    "Resuming DDL operation {operation} from state {state}",
                    coordinator.id().toJson(),
                    stored.get("state"));

            Running mine = begun(coordinator);
            running.put(coordinator.id(), mine);
            starts.add(
                    locks.tryAcquire(coordinator.holds())
                            ? () -> begin(coordinator, new Event.Resumed(), mine)
                            : () -> threads.execute(() -> resumeAfterConflict(coordinator, mine)));
        }
        // Only when each has its names: one that makes changes of its own, as movePrimary does, must not come before
        // another in them.
        starts.forEach(Runnable::run);
    }

    /** An operation that could not store its progress may have been followed by one that needs the same lock. */
    private void resumeAfterConflict(Coordinator coordinator, Running mine) {
        try {
            locks.acquire(coordinator.holds(), Deadline.never(clock));
        } catch (CommandException stopped) {
            mine.result().completeExceptionally(stopped);
            running.remove(coordinator.id(), mine);
            return;
        }
        begin(coordinator, new Event.Resumed(), mine);
    }

    private static Coordinator read(BsonDocument stored) {
        String type = stored.getDocument("_id").getString("type").getValue();
        return switch (type) {
            case ShardCollection.TYPE -> ShardCollection.of(stored);
            case DropCollection.TYPE -> DropCollection.of(stored);
            case RenameCollection.TYPE -> RenameCollection.of(stored);
            case DropDatabase.TYPE -> DropDatabase.of(stored);
            case DropDatabaseSequence.TYPE -> DropDatabaseSequence.of(stored);
            case ReshardCollection.TYPE -> ReshardCollection.of(stored);
            case MovePrimary.TYPE -> MovePrimary.of(stored);
            case RefineShardKey.TYPE -> RefineShardKey.of(stored);
            case UntrackCollection.TYPE -> UntrackCollection.of(stored);
            case ChangeCollection.TYPE -> ChangeCollection.of(stored);
            default -> throw new IllegalStateException("config.coordinators holds unknown type " + type);
        };
    }

    /** Returns the future result of a running operation, for {@link #await}. The caller must not complete it. */
    public Optional<CompletableFuture<BsonDocument>> resultOf(BsonDocument id) {
        return Optional.ofNullable(running.get(id))
                .filter(CoordinatorDriver::isActive)
                .map(Running::result);
    }

    /** Whether an operation has started and not finished, under this primary or an earlier one. */
    public boolean isUnfinished(BsonDocument id) {
        return store.get(COORDINATORS, id).isPresent();
    }

    /** Returns the ID of a coordinator that would also drop a new database of this name. */
    public Optional<BsonDocument> unfinishedDrop(String database) {
        return Stream.of(DropDatabaseSequence.TYPE, DropDatabase.TYPE)
                .map(type -> Coordinator.id(type, database))
                .filter(this::isUnfinished)
                .findFirst();
    }

    /** Waits for an operation if it is unfinished. Throws its error, or MaxTimeMSExpired at the deadline. */
    public void awaitFinished(BsonDocument id, Deadline deadline) {
        if (!isUnfinished(id)) {
            return;
        }
        Running found = running.get(id);
        if (found != null) {
            var _ = await(found.result(), deadline);
        } else if (isUnfinished(id)) {
            throw closed.isDone()
                    ? StepRunner.steppedDown()
                    : ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                            "DDL operation %s is unfinished. See the log of the config server primary.", id);
        }
    }

    /** Waits for an operation's result. The operation continues after the deadline. */
    public BsonDocument await(CompletableFuture<BsonDocument> result, Deadline deadline) {
        try {
            while (!clock.await(result, deadline.atMost(limits.resultMillis).nanosLeft())) {
                Optional<String> outage = shards.recentOutage();
                if (deadline.hasPassed() || outage.isPresent()) {
                    throw MAX_TIME_MS_EXPIRED.because(
                            "operation exceeded time limit%s; the DDL operation continues in the background",
                            outage.map(reason -> ": " + reason).orElse(""));
                }
            }
            return result.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof CommandException refused) {
                // A step-down interrupts the thread of a sequence.
                throw closed.isDone() && refused.code() == ErrorCode.INTERRUPTED ? StepRunner.steppedDown() : refused;
            }
            throw e.getCause() instanceof IllegalStateException stopped
                    ? stopped
                    : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.because(
                    "The request was interrupted; the DDL operation continues in the background");
        }
    }

    /** Counts the running operations that keep a shard from being removed. */
    public long countRequiring(ShardId shard) {
        return running.values().stream()
                .filter(each -> isActive(each) && each.requiredShards().contains(shard))
                .count();
    }

    /** Waits for a removal that called {@link #countRequiring} before this operation was registered. */
    private void awaitRemovals(List<ShardId> required) {
        if (required.stream()
                .flatMap(shard -> store.get(ClusterCatalog.SHARDS, new BsonString(shard.name())).stream())
                .anyMatch(row -> ShardRow.of(row).draining())) {
            var _ = whileStill(SHARDS_LOCK, Deadline.never(clock), () -> true);
        }
    }

    private List<ShardId> currentShards() {
        return store.find(ClusterCatalog.SHARDS, new BsonDocument()).stream()
                .map(row -> ShardRow.of(row).id())
                .toList();
    }

    private void drive(Coordinator coordinator, Event first, Running mine) {
        Runnable finish = () -> end(coordinator, mine);
        try {
            if (first instanceof Event.Started) {
                awaitRemovals(mine.requiredShards());
            }
            Coordinator finished = runSteps(coordinator, first, mine);
            Optional<Coordinator> successor = finished.successor();
            forget(finished, successor);
            if (successor.isPresent()) {
                Running next = begun(successor.get());
                running.put(coordinator.id(), next);
                finish = () -> begin(successor.get(), new Event.Resumed(), next);
            }
            answer(finished, mine);
        } catch (CommandException e) {
            // Whatever stopped a step then, it is no answer: the change goes on.
            mine.result().completeExceptionally(closed.isDone() ? StepRunner.steppedDown() : e);
        } catch (RuntimeException e) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_051,
                    "DDL operation {operation} stopped and will resume after a restart",
                    coordinator.id().toJson(),
                    e);
            if (mayBeStored(coordinator)) {
                // The next primary could not resume two stored operations that need the same lock.
                locks.retain(coordinator.holds(), String.valueOf(e.getMessage()));
                finish = () -> running.remove(coordinator.id(), mine);
                mine.result()
                        .completeExceptionally(new IllegalStateException(
                                "The DDL operation has stopped, but may still take effect under the next config server primary. Cause: "
                                        + e.getMessage(),
                                e));
            } else {
                mine.result().completeExceptionally(e);
            }
        } finally {
            finish.run();
        }
    }

    private boolean mayBeStored(Coordinator coordinator) {
        try {
            return isUnfinished(coordinator.id());
        } catch (RuntimeException unreadable) {
            return true;
        }
    }

    /** Returns the finished coordinator, which is another instance if a state could not be stored. */
    private Coordinator runSteps(Coordinator started, Event first, Running mine) {
        Coordinator coordinator = started;
        List<Effect> effects = coordinator.on(first);
        StepRunner.Backoff pauses = runner.new Backoff();
        List<Event> events = new ArrayList<>();
        while (!coordinator.isDone()) {
            if (effects.isEmpty()) {
                // An effect that only goes forward was refused: it is asked for again until it is done.
                pauses.pause();
                effects = coordinator.on(new Event.Resumed());
            }
            if (mine.stopped().get()) {
                List<Effect> back = coordinator.on(new Event.Refused("change", ChangeCollection.abort()));
                effects = back.isEmpty() ? effects : back;
            }
            if (coordinator.isToBeStored()) {
                try {
                    put(coordinator);
                } catch (CommandException unstorable) {
                    CommandException error = storableError(coordinator, events, unstorable);
                    // Continue as a new primary would if the stored step then failed.
                    coordinator = read(store.get(COORDINATORS, coordinator.id()).orElseThrow(() -> unstorable));
                    String step = coordinator.on(new Event.Resumed()).getFirst().step();
                    Event rejected = new Event.Refused(step, error);
                    effects = coordinator.on(rejected);
                    noteRefusals(coordinator, List.of(rejected), effects, mine);
                    events.clear();
                    continue;
                }
            }
            events.clear();
            for (Effect effect : effects) {
                Event event = executor.perform(effect);
                events.add(event);
                if (!(event instanceof Event.Refused)) {
                    mine.refusals().done(effect.step());
                }
            }
            coordinator.updateShards(this::currentShards);
            effects = new ArrayList<>();
            for (Event event : events) {
                effects.addAll(coordinator.on(event));
            }
            noteRefusals(coordinator, events, effects, mine);
        }
        return coordinator;
    }

    /**
     * Returns the error for a step whose result makes the coordinator's document too large or too deep. Rethrows any
     * other failure, and one that follows a catalog write, which cannot be rolled back.
     */
    private static CommandException storableError(
            Coordinator coordinator, List<Event> results, CommandException failure) {
        boolean exceedsLimit = failure.code() == ErrorCode.OVERFLOW || failure.code() == ErrorCode.BAD_VALUE;
        if (!exceedsLimit || results.isEmpty() || results.getLast() instanceof Event.Committed) {
            throw failure;
        }
        if (results.getLast() instanceof Event.Refused(var _, var error)) {
            // Omits fields that quote documents, such as keyValue.
            return ErrorCode.location(error.number(), "%.2000s", error.getMessage());
        }
        ErrorCode code = failure.code() == ErrorCode.OVERFLOW ? ErrorCode.OVERFLOW : ErrorCode.BSON_OBJECT_TOO_LARGE;
        return code.because(
                "The options, indexes or chunk bounds of '%s' are too large or nested too deeply for this DDL operation: %s",
                coordinator.id().getString("ns").getValue(), failure.getMessage());
    }

    /** Who waits for a change that must go on and cannot is not kept waiting: most can do something about it. */
    private void noteRefusals(Coordinator coordinator, List<Event> events, List<Effect> next, Running mine) {
        Optional<Event.Refused> refused = events.stream()
                .filter(event -> event instanceof Event.Refused && next.isEmpty() && !coordinator.isDone())
                .map(Event.Refused.class::cast)
                .findFirst();
        if (refused.isEmpty()) {
            return;
        }
        String change = coordinator.id().toJson();
        if (mine.refusals().refused(change, refused.get()) >= limits.refusedMillis) {
            CommandException why = refused.get().error();
            boolean unused = mine.result()
                    .completeExceptionally(ErrorCode.location(
                            why.number(),
                            "%s. The DDL operation has started and will resume once this is fixed; see $currentOp.",
                            why.getMessage()));
        }
    }

    private void put(Coordinator coordinator) {
        // The store has extra room for the two fields that a rollback changes.
        BsonDocument limited = coordinator.toBson();
        limited.remove("state");
        limited.remove("error");
        NewDocument.checkSize(RawDocument.of(limited), NewDocument.MAX_BYTES);
        runner.persist(() -> store.commit(documentsOf(coordinator)));
    }

    private static List<CatalogStore.Change> documentsOf(Coordinator coordinator) {
        List<CatalogStore.Change> rows = new ArrayList<>();
        rows.add(new CatalogStore.Change.Put(COORDINATORS, coordinator.toBson()));
        coordinator.shown().ifPresent(row -> rows.add(new CatalogStore.Change.Put(RESHARDINGS, row)));
        return rows;
    }

    private void forget(Coordinator coordinator, Optional<Coordinator> successor) {
        List<CatalogStore.Change> rows = new ArrayList<>();
        rows.add(new CatalogStore.Change.Delete(COORDINATORS, coordinator.id()));
        coordinator.shown().ifPresent(row -> rows.add(new CatalogStore.Change.Delete(RESHARDINGS, row.get("_id"))));
        successor.ifPresent(next -> rows.addAll(documentsOf(next)));
        runner.persist(() -> store.commit(rows));
    }

    /** Throws LockTimeout if a stopped operation holds a lock that dropping the database needs. */
    public void checkCanDrop(String database) {
        executor.checkCanDrop(database);
    }

    /**
     * Runs a catalog write that changes the name, key or tracking of collections. Their migrations end first, because
     * donor and recipient complete one by reading the catalog.
     */
    public <T> T betweenMigrations(Collection<Namespace> namespaces, Supplier<T> write) {
        return executor.betweenMigrations(namespaces, write);
    }

    /** Lets no plan of the mover for this collection stay undecided, and waits until decided ones are finished. */
    public void settleMoves(Namespace namespace) {
        executor.settle(namespace);
    }

    private static void answer(Coordinator coordinator, Running mine) {
        try {
            mine.result().complete(coordinator.result());
        } catch (CommandException refused) {
            mine.result().completeExceptionally(refused);
        }
    }

    /** Stops driving; what runs is left to the next leader. */
    @Override
    public void close() {
        boolean unused = closed.complete(null);
    }
}
