package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Signal;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterLoad;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.Colocation;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.MigrationRunner;
import io.ostraka.sharding.ddl.MovePrimary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs balancer rounds on the config server primary and records them in {@code config.actionlog}.
 */
public final class Balancer {
    /**
     * Pauses.
     *
     * @param afterWork before the first round, and after one that made progress without a migration
     * @param idle after a round without progress
     * @param merges between looks for chunks to merge
     * @param settled how long a chunk must have been on its shard before it is merged
     * @param indexLooks between comparisons of the indexes that shards have
     */
    public record Limits(Duration afterWork, Duration idle, Duration merges, Duration settled, Duration indexLooks) {
        public static final Limits DEFAULT = new Limits(
                Duration.ofMillis(200),
                Duration.ofSeconds(10),
                Duration.ofHours(1),
                Duration.ofMinutes(5),
                Duration.ofMinutes(10));
    }

    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Defragmenter defragmenter;
    private final Limits limits;
    private final LoadInputs loads;
    private final DecisionLog decisions;
    private final Task task;
    private final Signal roundEnded = new Signal();
    private final AtomicLong rounds = new AtomicLong();

    /** The collections whose last migration failed, oldest failure first. Used only by {@link #task}. */
    private final List<UUID> failing = new ArrayList<>();

    private volatile boolean inRound;
    private volatile String hindrance = "";

    public Balancer(
            ConfigServices services,
            ChunkMigrations moves,
            Defragmenter defragmenter,
            LoadInputs loads,
            Limits limits,
            TaskScope term) {
        this.loads = loads;
        decisions = new DecisionLog(services);
        this.defragmenter = defragmenter;
        this.services = services;
        this.moves = moves;
        this.limits = limits;
        task = term.task("balancer").interruptible();
    }

    public void start() {
        task.start(Trigger.after(limits.afterWork()), this::step);
    }

    boolean isInRound() {
        return inRound;
    }

    List<BsonDocument> recentDecisions() {
        return decisions.recent();
    }

    long rounds() {
        return rounds.get();
    }

    /** Ends the pause: something may be out of balance. */
    public void wake() {
        task.wake();
    }

    /** Why the last round has not come to its moves, as when a shard did not say what it holds. */
    public Optional<String> hindrance() {
        return Optional.of(hindrance).filter(why -> !why.isEmpty());
    }

    /** Waits until no round runs. @return whether that was so in time */
    boolean awaitNoRound(long nanos) {
        try {
            return roundEnded.await(() -> !inRound || !task.isRunning(), services.clock(), nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private Trigger step(Operation operation) {
        Duration next = limits.idle();
        inRound = true;
        try {
            if (services.settings().balancerOn()
                    && services.settings().inWindow(services.clock().wallMillis())) {
                next = round();
                hindrance = "";
            }
        } catch (RuntimeException e) {
            LogEvent.log(LOG.atInfo(), 20_000_043, "Balancer round failed: {reason}", e.getMessage());
            hindrance = String.valueOf(e.getMessage());
            note(0, 0, 0, hindrance);
        } finally {
            inRound = next.isZero();
            rounds.incrementAndGet();
            roundEnded.signalAll();
        }
        return Trigger.after(next);
    }

    /** A move of a round. */
    private record Begun(
            BalancerPolicy.Move move, BsonDocument bounds, CompletableFuture<MigrationRunner.Outcome> outcome) {}

    /** Returns the pause before the next round. There is none after a migration, because shards pace their own work. */
    private Duration round() {
        long started = services.clock().nanos();
        moves.splitAtZones();
        Map<ShardId, MigrationRunner.Outcome> followers = new Colocation(services, moves).follow();
        followers.forEach((donor, outcome) ->
                moves.recordOutcome(donor, outcome.decision() == Decision.COMMITTED ? "" : outcome.reason()));
        boolean followed = followers.values().stream().anyMatch(outcome -> outcome.decision() == Decision.COMMITTED);
        ClusterState state = withFailingLast(moves.clusterState());
        ClusterLoad load = loads.load(state, Set.of());
        BalancerPolicy.Plan plan = BalancerPolicy.plan(state, load);
        List<BalancerPolicy.Move> wanted = plan.moves();
        boolean defragments = defragmenter.step(moves);
        if (wanted.isEmpty()) {
            if (followers.isEmpty()) {
                moves.clearFailures();
            }
            plan.hotSpots().forEach(decisions::found);
            loads.record(state, load, plan, List.of());
            if (followed) {
                return Duration.ZERO;
            }
            return moveDatabase() || defragments ? limits.afterWork() : limits.idle();
        }
        List<Begun> begun = new ArrayList<>();
        String error = "";
        for (BalancerPolicy.Move move : wanted) {
            try {
                BsonDocument bounds =
                        loads.bounds(move.collection(), move.part().range(), load.samples());
                moves.start(move).ifPresent(outcome -> begun.add(new Begun(move, bounds, outcome)));
            } catch (CommandException e) {
                if (e.code() != ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS) {
                    error = e.getMessage(); // that a user moves something there meanwhile is no failure
                }
            }
        }
        // Failures come last, so that a success of the same shard or collection does not hide them.
        begun.sort(Comparator.comparing(each -> each.outcome.join().decision() != Decision.COMMITTED));
        List<Begun> moved = new ArrayList<>();
        for (Begun each : begun) {
            MigrationRunner.Outcome outcome = each.outcome.join();
            boolean committed = outcome.decision() == Decision.COMMITTED;
            moves.recordOutcome(each.move.from(), committed ? "" : outcome.reason());
            failing.remove(each.move.collection().uuid());
            if (committed) {
                moved.add(each);
            } else {
                failing.add(each.move.collection().uuid());
                error = outcome.reason();
            }
        }
        loads.record(state, load, plan, moved.stream().map(Begun::move).toList());
        moved.forEach(each -> decisions.moved(each.move, each.bounds));
        note((services.clock().nanos() - started) / 1_000_000, wanted.size(), moved.size(), error);
        return moved.isEmpty() ? limits.idle() : Duration.ZERO;
    }

    /** A shard donates few ranges per round, so a migration that always fails would otherwise starve later collections. */
    private ClusterState withFailingLast(ClusterState state) {
        failing.retainAll(
                state.collections().stream().map(ClusterState.Collection::uuid).collect(Collectors.toSet()));
        return new ClusterState(
                state.shards(),
                state.collections().stream()
                        .sorted(Comparator.comparingInt(collection -> failing.indexOf(collection.uuid())))
                        .toList());
    }

    /** Gives a database another primary whose own is to be emptied and has no chunks left. @return whether one was moved */
    private boolean moveDatabase() {
        List<ShardRow> shards = services.catalog().shards();
        List<DatabaseRow> databases = services.catalog().databases();
        Map<ShardId, Long> primaries =
                databases.stream().collect(Collectors.groupingBy(DatabaseRow::primary, Collectors.counting()));
        Optional<ShardId> to = shards.stream()
                .filter(shard -> !shard.draining())
                .map(ShardRow::id)
                .min(Comparator.comparingLong((ShardId id) -> primaries.getOrDefault(id, 0L))
                        .thenComparing(Comparator.naturalOrder()));
        Optional<DatabaseRow> next = databases.stream()
                .filter(database -> shards.stream()
                        .anyMatch(shard -> shard.draining() && shard.id().equals(database.primary())))
                .findFirst();
        if (to.isEmpty() || next.isEmpty()) {
            return false;
        }
        ShardId from = next.get().primary();
        try {
            BsonDocument unused = services.driver()
                    .run(
                            new MovePrimary(next.get().name(), from, to.get(), true),
                            Operation.ofProcess("movePrimary", "admin", Deadline.never(services.clock())));
            moves.recordOutcome(from, "");
            return true;
        } catch (CommandException failed) {
            moves.recordOutcome(from, failed.getMessage());
            throw failed;
        }
    }

    private void note(long millis, int candidates, int moved, String error) {
        BsonDocument details = new BsonDocument("executionTimeMillis", new BsonInt64(millis))
                .append("errorOccured", BsonBoolean.valueOf(!error.isEmpty()))
                .append("candidateChunks", new BsonInt32(candidates))
                .append("chunksMoved", new BsonInt32(moved));
        if (!error.isEmpty()) {
            details.append("errmsg", new BsonString(error));
        }
        try {
            services.store().commit(List.of(services.changelog().action("balancer.round", details)));
        } catch (RuntimeException e) {
            LOG.debug("the round is not in the actionlog: {}", e.getMessage());
        }
    }

    /** Ends the waits for a round, once the term has ended. */
    public void close() {
        roundEnded.signalAll();
    }
}
