package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Signal;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterLoad;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.balancer.RunningMigrations;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.Colocation;
import io.ostraka.sharding.config.chunks.ShardSizes;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.MigrationRunner;
import io.ostraka.sharding.ddl.MovePrimary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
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

        /** Returns these limits with another interval between merges. A chunk has settled after one interval at the latest. */
        public Limits withMerges(Duration interval) {
            return new Limits(
                    afterWork, idle, interval, interval.compareTo(settled) < 0 ? interval : settled, indexLooks);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);

    /** How long a round waits for its migrations. Slower ones continue while the next rounds use the other shards. */
    private static final Duration MIGRATION_WAIT = Duration.ofSeconds(10);

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Defragmenter defragmenter;
    private final ExpiredChunkMerger expiredChunks;
    private final Limits limits;
    private final LoadInputs loads;
    private final DecisionLog decisions;
    private final Task task;
    private final Signal roundEnded = new Signal();
    private final AtomicLong rounds = new AtomicLong();

    /** The collections whose last migration failed, oldest failure first. Used only by {@link #task}. */
    private final List<UUID> failing = new ArrayList<>();

    /** The migrations whose outcome has not been recorded yet. Changed only by {@link #task}. */
    private final List<Begun> begun = new CopyOnWriteArrayList<>();

    private volatile boolean inRound;
    private volatile String hindrance = "";

    public Balancer(
            ConfigServices services,
            ChunkMigrations moves,
            Defragmenter defragmenter,
            ExpiredChunkMerger expiredChunks,
            LoadInputs loads,
            Limits limits,
            TaskScope term) {
        this.loads = loads;
        decisions = new DecisionLog(services);
        this.defragmenter = defragmenter;
        this.expiredChunks = expiredChunks;
        this.services = services;
        this.moves = moves;
        this.limits = limits;
        task = term.task("balancer").interruptible();
    }

    public void start() {
        task.start(Trigger.after(limits.afterWork()), this::step);
    }

    /** Whether a round or one of its migrations is running. */
    boolean isInRound() {
        return !begun.isEmpty() || inRound;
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

    /** Why the last round failed, if it did. */
    public Optional<String> hindrance() {
        return Optional.of(hindrance).filter(why -> !why.isEmpty());
    }

    /** Waits until no round runs. @return whether that was so in time */
    boolean awaitNoRound(long nanos) {
        try {
            return roundEnded.await(() -> !isInRound() || !task.isRunning(), services.clock(), nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private Trigger step(Operation operation) {
        Duration next = limits.idle();
        inRound = true;
        try {
            recordLateOutcomes();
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

    /** A move of the policy, and its bounds for the log. */
    private record Planned(BalancerPolicy.Move move, BsonDocument bounds) {}

    /** A started migration. One that only follows the leader of a colocation group is not {@code planned}. */
    private record Begun(ShardId donor, Optional<Planned> planned, CompletableFuture<MigrationRunner.Outcome> outcome) {
        boolean isCommitted() {
            return outcome.join().decision() == Decision.COMMITTED;
        }
    }

    /** Ended migrations: the committed moves of the policy, the last error of a failed one, and whether any committed. */
    private record Outcomes(List<BalancerPolicy.Move> moved, String error, boolean progressed) {}

    /** Returns the pause before the next round. There is none after a migration, because shards pace their own work. */
    private Duration round() {
        long started = services.clock().nanos();
        moves.splitAtZones();
        // Read before the sizes, so that these include every migration that is not listed.
        List<MovePlan> unfinished = services.plans().all();
        ShardSizes.Survey survey = moves.sizes().askAvailable();
        List<Begun> followers = new ArrayList<>();
        new Colocation(services, moves)
                .follow(survey.absent().keySet())
                .forEach((donor, outcome) -> followers.add(new Begun(donor, Optional.empty(), outcome)));
        begun.addAll(followers);
        boolean followed = record(await(followers)).progressed();
        if (!followers.isEmpty()) {
            unfinished = services.plans().all();
            survey = moves.sizes().askAvailable();
        }
        RunningMigrations running = moves.running(unfinished, survey.absent().keySet());
        Set<ShardId> unavailable = new HashSet<>(survey.absent().keySet());
        unavailable.addAll(running.stalled());
        // A manual migration needs both of its shards at once, which overlapping rounds might never allow.
        if (begun.stream().anyMatch(each -> !each.outcome.isDone() && !unavailable.contains(each.donor))
                && !services.locks().describeWaiters().isEmpty()) {
            return limits.idle();
        }

        boolean merges = expiredChunks.step(survey, unavailable);
        ClusterState state = withFailingLast(moves.clusterState(survey));
        ClusterLoad load = loads.load(state, Set.of());
        BalancerPolicy.Plan plan = BalancerPolicy.plan(state, load, running);
        boolean defragments = defragmenter.step(moves, unavailable);
        if (!plan.moves().isEmpty()) {
            return migrate(state, load, plan, started);
        }
        // Otherwise the plan may be empty only because the shards are busy.
        boolean settled = unavailable.containsAll(running.donors());
        if (settled) {
            if (followers.isEmpty()) {
                moves.clearFailures();
            }
            plan.hotSpots().forEach(decisions::found);
            loads.record(state, load, plan, List.of());
        }
        if (followed) {
            return Duration.ZERO;
        }
        if ((settled && moveDatabase(unavailable)) || defragments || merges) {
            return limits.afterWork();
        }
        return limits.idle();
    }

    private Duration migrate(ClusterState state, ClusterLoad load, BalancerPolicy.Plan plan, long startNanos) {
        List<Begun> started = new ArrayList<>();
        String error = "";
        for (BalancerPolicy.Move move : plan.moves()) {
            try {
                Planned planned = new Planned(
                        move, loads.bounds(move.collection(), move.part().range(), load.samples()));
                moves.start(move).ifPresent(outcome -> {
                    started.add(new Begun(move.from(), Optional.of(planned), outcome));
                    begun.add(started.getLast());
                });
            } catch (CommandException e) {
                if (e.code() != ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS) {
                    error = e.getMessage(); // that a user moves something there meanwhile is no failure
                }
            }
        }
        List<Begun> ended = await(started);
        Outcomes outcomes = record(ended);
        loads.record(state, load, plan, outcomes.moved());
        note(
                (services.clock().nanos() - startNanos) / 1_000_000,
                plan.moves().size(),
                outcomes.moved().size(),
                outcomes.error().isEmpty() ? error : outcomes.error());
        return outcomes.progressed() || ended.size() < started.size() ? Duration.ZERO : limits.idle();
    }

    /** Returns the migrations that end in time. A round starts whenever a donor has finished the others. */
    private List<Begun> await(List<Begun> started) {
        try {
            var _ = services.clock().await(allOf(started), MIGRATION_WAIT.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because("The config server primary stepped down");
        }
        List<Begun> ended =
                started.stream().filter(each -> each.outcome.isDone()).toList();
        started.stream()
                .filter(each -> !ended.contains(each))
                .collect(Collectors.groupingBy(Begun::donor, TreeMap::new, Collectors.toList()))
                .values()
                .forEach(late -> {
                    var _ = allOf(late).whenComplete((_, _) -> wake());
                });
        return ended;
    }

    private static CompletableFuture<Void> allOf(List<Begun> migrations) {
        return CompletableFuture.allOf(migrations.stream().map(Begun::outcome).toArray(CompletableFuture<?>[]::new));
    }

    /** Records the migrations that have ended after their rounds. */
    private void recordLateOutcomes() {
        Outcomes late =
                record(begun.stream().filter(each -> each.outcome.isDone()).toList());
        if (!late.moved().isEmpty() || !late.error().isEmpty()) {
            loads.recordLate(late.moved());
            note(0, 0, late.moved().size(), late.error());
        }
    }

    private Outcomes record(List<Begun> ended) {
        begun.removeAll(ended);
        List<BalancerPolicy.Move> moved = new ArrayList<>();
        String error = "";
        // Failures come last, so that a success of the same shard or collection does not hide them.
        for (Begun each : ended.stream()
                .sorted(Comparator.comparing(one -> !one.isCommitted()))
                .toList()) {
            String failure = each.isCommitted() ? "" : each.outcome.join().reason();
            moves.recordOutcome(each.donor, failure);
            if (each.planned.isPresent()) {
                BalancerPolicy.Move move = each.planned.get().move();
                failing.remove(move.collection().uuid());
                if (each.isCommitted()) {
                    moved.add(move);
                    decisions.moved(move, each.planned.get().bounds());
                } else {
                    failing.add(move.collection().uuid());
                    error = failure;
                }
            }
        }
        return new Outcomes(moved, error, ended.stream().anyMatch(Begun::isCommitted));
    }

    /** A shard donates few ranges per round, so a migration that always fails would otherwise starve later collections. */
    private ClusterState withFailingLast(ClusterState state) {
        failing.retainAll(
                state.collections().stream().map(ClusterState.Collection::uuid).collect(Collectors.toSet()));
        return new ClusterState(
                state.shards(),
                state.collections().stream()
                        .sorted(Comparator.comparingInt(collection -> failing.indexOf(collection.uuid())))
                        .toList(),
                state.absent());
    }

    /** Gives a database another primary whose own is to be emptied and has no chunks left. @return whether one was moved */
    private boolean moveDatabase(Set<ShardId> unavailable) {
        List<ShardRow> shards = services.catalog().shards().stream()
                .filter(shard -> !unavailable.contains(shard.id()))
                .toList();
        List<DatabaseRow> databases = services.catalog().databases();
        Map<ShardId, Long> primaries =
                databases.stream().collect(Collectors.groupingBy(DatabaseRow::primary, Collectors.counting()));
        Optional<ShardId> to = shards.stream()
                .filter(shard -> shard.takes(Optional.empty()))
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
            boolean moved = moves.sizes().awaitWhileAvailable(deadline -> {
                var _ = services.driver()
                        .run(
                                new MovePrimary(next.get().name(), from, to.get(), true),
                                Operation.ofProcess("movePrimary", "admin", deadline));
            });
            moves.recordOutcome(from, "");
            return moved;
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
