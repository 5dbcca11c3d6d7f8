package io.ostraka.sharding.config.chunks;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static io.ostraka.core.error.ErrorCode.OPERATION_FAILED;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.balancer.RunningMigrations;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ChunkSplits;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.catalog.MovePlan.Decision;
import io.ostraka.sharding.catalog.MovePlans;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.MigrationRunner;
import io.ostraka.sharding.config.services.ShardingSettings;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.MovePrimary;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts chunk migrations for users, the auto-splitter and the balancer.
 */
@NullMarked
public final class ChunkMigrations {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkMigrations.class);

    /** The reason of each donor's last failed balancer migration, until one succeeds. */
    private final Map<ShardId, String> failures = new ConcurrentHashMap<>();

    private final SettledGroups settledGroups = new SettledGroups();
    private final ClusterCatalog catalog;
    private final MovePlans plans;
    private final MigrationRunner runner;
    private final ChunkSplits splits;
    private final Zones zones;
    private final ShardingSettings settings;
    private final CoordinatorDriver driver;
    private final ShardCaller shards;
    private final ShardSizes sizes;
    private final Clock clock;

    /** The collections that {@link #distribute} is working on, once for each call. */
    private final List<Namespace> distributing = new CopyOnWriteArrayList<>();

    public ChunkMigrations(
            ClusterCatalog catalog,
            MovePlans plans,
            MigrationRunner runner,
            ChunkSplits splits,
            Zones zones,
            ShardingSettings settings,
            CoordinatorDriver driver,
            ShardCaller shards,
            ShardSizes sizes,
            Clock clock) {
        this.sizes = sizes;
        this.catalog = catalog;
        this.plans = plans;
        this.runner = runner;
        this.splits = splits;
        this.zones = zones;
        this.settings = settings;
        this.driver = driver;
        this.shards = shards;
        this.clock = clock;
    }

    SettledGroups settledGroups() {
        return settledGroups;
    }

    public ShardSizes sizes() {
        return sizes;
    }

    /** Records the outcome of a balancer migration. {@code failure} is empty after a success. */
    public void recordOutcome(ShardId from, String failure) {
        if (failure.isEmpty()) {
            failures.remove(from);
        } else {
            failures.put(from, failure);
        }
    }

    /** Forgets the failures, once the balancer has nothing left to retry. */
    public void clearFailures() {
        failures.clear();
    }

    /** Returns the reason if the last balancer migration from a shard has failed. */
    public Optional<String> lastFailure(ShardId from) {
        return Optional.ofNullable(failures.get(from));
    }

    /** Splits chunks at the edges of zones. */
    public void splitAtZones() {
        Map<String, List<BsonDocument>> ranges = zones.rowsByNamespace();
        for (CollectionRow row : catalog.collections(Optional.empty())) {
            List<BsonDocument> own = ranges.get(row.namespace().toString());
            if (own != null && !row.isUnsplittable()) {
                catalog.table(row.namespace()).ifPresent(table -> zones.splitAtEdges(row, table, own));
            }
        }
    }

    /** Waits for the locks of a migration, and runs it. Throws OperationFailed if it aborts. It continues after the deadline. */
    public void move(
            Namespace namespace,
            BsonDocument min,
            BsonDocument max,
            ShardId to,
            boolean waitForDelete,
            Operation operation) {
        if (!moveUnlessDdl(namespace, min, max, to, waitForDelete, operation)) {
            throw OPERATION_FAILED.because(
                    "The migration of %s to '%s' was aborted: %s", namespace, to, MovePlans.ABORTED_BY_DDL);
        }
    }

    /** Runs a migration as {@link #move} does, but returns false if a DDL operation aborts it. */
    public boolean moveUnlessDdl(
            Namespace namespace,
            BsonDocument min,
            BsonDocument max,
            ShardId to,
            boolean waitForDelete,
            Operation operation) {
        // A retried request finds its first attempt running. After that, nothing is left to move unless it aborted.
        for (MovePlan same : plans.of(namespace)) {
            if (same.min().equals(min) && same.max().equals(max) && same.to().equals(to)) {
                var _ = await(same, operation);
            }
        }
        Optional<MovePlan> plan = plans.open(namespace, min, max, to, waitForDelete, operation);
        if (plan.isEmpty()) {
            return true;
        }
        MigrationRunner.Outcome outcome = await(plan.get(), operation);
        if (outcome.decision() == Decision.ABORTED && !outcome.reason().equals(MovePlans.ABORTED_BY_DDL)) {
            throw OPERATION_FAILED.because(
                    "The migration of %s from '%s' to '%s' was aborted: %s",
                    namespace, plan.get().from(), to, outcome.reason());
        }
        return outcome.decision() != Decision.ABORTED;
    }

    private MigrationRunner.Outcome await(MovePlan plan, Operation operation) {
        CompletableFuture<MigrationRunner.Outcome> running = runner.run(plan);
        while (!operation.waitFor(running, Timeouts.DDL_OUTAGE.nanos())) {
            Optional<String> outage = shards.recentOutage();
            if (outage.isPresent()) {
                throw MAX_TIME_MS_EXPIRED.because(
                        "operation exceeded time limit: %s; the migration continues in the background", outage.get());
            }
        }
        return operation.await(running);
    }

    /**
     * Runs {@code shard}, which shards a collection in one chunk, and then splits and migrates it into the chunks returned. The
     * balancer leaves the collection alone meanwhile, and distributes it if a migration fails.
     */
    public void distribute(
            Namespace namespace, UUID uuid, Supplier<List<ReshardPlan.Part>> shard, Operation operation) {
        distributing.add(namespace);
        try {
            placeChunks(namespace, uuid, shard.get(), operation);
        } finally {
            distributing.remove(namespace);
        }
    }

    private void placeChunks(Namespace namespace, UUID uuid, List<ReshardPlan.Part> chunks, Operation operation) {
        Optional<Generation> generation = catalog.collection(namespace)
                .filter(row -> row.uuid().equals(uuid))
                .map(CollectionRow::generation);
        if (generation.isEmpty()) {
            return;
        }
        try {
            int next = 0;
            while (next < chunks.size()) {
                ReshardPlan.Part first = chunks.get(next);
                List<BsonDocument> points = new ArrayList<>();
                while (next < chunks.size()
                        && points.size() < ChunkSplits.MAX_POINTS
                        && chunks.get(next).shard().equals(first.shard())) {
                    points.add(chunks.get(next++).min());
                }
                if (next < chunks.size()) {
                    var _ = splits.split(
                            namespace, generation, List.of(chunks.get(next).min()));
                }
                move(namespace, first.min(), chunks.get(next - 1).max(), first.shard(), false, operation);
                var _ = splits.split(namespace, generation, points);
            }
        } catch (CommandException e) {
            operation.checkAlive();
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_962,
                    "Could not distribute the initial chunks of {namespace}: {reason}",
                    namespace,
                    e.getMessage());
        }
    }

    /** Starts migrating the top chunk of a monotonically increasing key to the shard with the least data. */
    boolean moveTop(Namespace namespace, BsonDocument min, BsonDocument max) {
        boolean wanted = settings.balancerOn()
                && settings.inWindow(clock.wallMillis())
                && catalog.collection(namespace).map(CollectionRow::mayBalance).orElse(false);
        if (!wanted || ColocationGroup.of(catalog, namespace).isPresent()) {
            return false;
        }
        ClusterState state = clusterState(sizes.askAvailable());
        Optional<ClusterState.Collection> collection = state.collections().stream()
                .filter(each -> each.table().namespace().equals(namespace))
                .findFirst();
        Optional<ShardId> recipient = collection.flatMap(found -> {
            ShardKey key = found.table().key();
            return BalancerPolicy.topChunkRecipient(
                    state,
                    found,
                    new KeyRange(key.bounds().encode(min), key.bounds().encode(max)));
        });
        if (recipient.isEmpty()) {
            return false;
        }
        Optional<MovePlan> plan = plans.open(namespace, min, max, recipient.get(), false);
        plan.ifPresent(opened -> {
            var _ = runner.run(opened);
        });
        return plan.isPresent();
    }

    /** Collects the balancer's input. Throws HostUnreachable unless a shard that can receive data replies. */
    public ClusterState clusterState() {
        ShardSizes.Survey survey = sizes.askAll();
        ClusterState state = clusterState(survey);
        if (!survey.absent().isEmpty() && state.shards().stream().allMatch(ClusterState.Shard::draining)) {
            throw HOST_UNREACHABLE.because("No shard that can receive data is available: %s", survey.absent());
        }
        return state;
    }

    /** Collects the balancer's input, with the sizes of the shards that have replied. */
    public ClusterState clusterState(ShardSizes.Survey survey) {
        Map<String, Map<ShardId, Long>> bytes = new HashMap<>();
        // A collection whose hashed shard key index was dropped cannot migrate.
        Set<String> withoutKeyIndex = new HashSet<>();
        List<ClusterState.Shard> states = new ArrayList<>();

        List<ClusterState.Shard> absent = new ArrayList<>();
        for (ShardRow shard : survey.shards()) {
            DataSizesReply reply = survey.replies().get(shard.id());
            if (reply == null) {
                absent.add(
                        new ClusterState.Shard(shard.id(), shard.draining(), shard.zones(), 0, 0, shard.isDedicated()));
                continue;
            }
            reply.bytes()
                    .forEach((namespace, size) -> bytes.computeIfAbsent(namespace, _ -> new HashMap<>())
                            .put(shard.id(), size));
            states.add(new ClusterState.Shard(
                    shard.id(),
                    shard.draining(),
                    shard.zones(),
                    reply.freeBytes(),
                    reply.maxMigrations(),
                    shard.isDedicated()));
            withoutKeyIndex.addAll(reply.withoutKeyIndex());
        }
        List<ClusterState.Collection> collections = new ArrayList<>();
        List<CollectionRow> rows = catalog.collections(Optional.empty());
        Map<String, List<BsonDocument>> ranges = zones.rowsByNamespace();
        boolean moveJumbo = settings.movesJumbo();
        for (CollectionRow row : rows) {
            Optional<RoutingTable> table = catalog.table(row.namespace());
            if (table.isEmpty()) {
                continue;
            }
            Set<KeyRange> jumbo = moveJumbo
                    ? Set.of()
                    : catalog.jumboChunks(row.namespace()).stream()
                            .map(ChunkRow::range)
                            .collect(Collectors.toSet());
            boolean blocked = isBlocked(row)
                    || distributing.contains(row.namespace())
                    || withoutKeyIndex.contains(row.namespace().toString());
            collections.add(new ClusterState.Collection(
                    table.get(),
                    bytes.getOrDefault(row.namespace().toString(), Map.of()),
                    settings.chunkBytes(row),
                    row.mayBalance() && !blocked,
                    row.mayMove() && !blocked,
                    jumbo,
                    Zones.of(row, ranges.getOrDefault(row.namespace().toString(), List.of()))));
        }
        return new ClusterState(states, Colocation.combine(catalog, settledGroups, rows, collections), absent);
    }

    /**
     * Describes unfinished migrations for a round. One that waits for an absent shard copies nothing, so it leaves its
     * other shard free, unless it has locked that exclusively.
     */
    public RunningMigrations running(List<MovePlan> unfinished, Set<ShardId> absent) {
        Set<ShardId> donors = new HashSet<>();
        Set<ShardId> recipients = new HashSet<>();
        Set<ShardId> stalled = new HashSet<>();
        Map<UUID, List<KeyRange>> ranges = new HashMap<>();
        for (MovePlan plan : unfinished) {
            boolean waits = absent.contains(plan.from()) || absent.contains(plan.to());
            if (!waits
                    || catalog.locks()
                            .isBlocked(LockRequest.concurrentMigration(plan.namespace(), plan.from(), plan.to()))) {
                donors.add(plan.from());
                recipients.add(plan.to());
            }
            if (waits) {
                stalled.addAll(List.of(plan.from(), plan.to()));
                catalog.table(plan.namespace())
                        .filter(table -> table.generation().equals(plan.generation()))
                        .map(table -> table.key().bounds())
                        .ifPresent(bounds -> ranges.computeIfAbsent(plan.uuid(), _ -> new ArrayList<>())
                                .add(new KeyRange(bounds.encode(plan.min()), bounds.encode(plan.max()))));
            }
        }
        return new RunningMigrations(donors, recipients, stalled, ranges);
    }

    /** Whether a DDL operation, or a movePrimary for an unsharded collection, currently prevents migrations. */
    private boolean isBlocked(CollectionRow row) {
        String database = row.namespace().database();
        boolean withDatabase = row.isUnsplittable()
                && driver.running(Coordinator.id(MovePrimary.TYPE, database)).isPresent();
        return withDatabase || catalog.locks().isBlocked(LockRequest.migrations(List.of(row.namespace())));
    }

    /** Starts a migration that the balancer has chosen; empty if the chunk has changed. */
    public Optional<CompletableFuture<MigrationRunner.Outcome>> start(BalancerPolicy.Move move) {
        Namespace namespace = move.collection().table().namespace();
        KeyRange range = move.chunk().range();
        boolean colocated = ColocationGroup.of(catalog, namespace).isPresent();
        // A colocated value can span several stored chunks.
        Optional<BsonDocument> max = boundAt(move.collection().table(), range.max());
        Optional<ChunkRow> row = catalog.chunk(namespace, range.min())
                .filter(chunk -> chunk.shard().equals(move.from())
                        && max.isPresent()
                        && (chunk.range().equals(range)
                                || (Arrays.equals(chunk.range().min(), range.min()) && colocated)));
        return row.flatMap(chunk -> {
                    BsonDocument low =
                            move.part().min().map(RawDocument::toBson).orElseGet(chunk::min);
                    BsonDocument high =
                            move.part().max().map(RawDocument::toBson).orElseGet(max::orElseThrow);
                    // A group's other members follow one range at a time, so its leader must not run ahead.
                    return colocated
                            ? plans.open(namespace, low, high, move.to(), settings.waitsForDelete())
                            : plans.openConcurrent(namespace, low, high, move.to(), settings.waitsForDelete());
                })
                .map(runner::run);
    }

    private Optional<BsonDocument> boundAt(RoutingTable table, byte[] key) {
        return Arrays.equals(key, table.key().highest())
                ? Optional.of(table.key().bounds().max())
                : catalog.chunk(table.namespace(), key)
                        .filter(chunk -> Arrays.equals(chunk.range().min(), key))
                        .map(ChunkRow::min);
    }
}
