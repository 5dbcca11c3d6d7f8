package io.ostraka.sharding.config.chunks;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.MovePlans;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.MigrationRunner;
import io.ostraka.sharding.lock.LockRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the members of a {@link ColocationGroup} together with ordinary splits and migrations, and shows the group to the balancer
 * as one collection. It stores no state: what is out of place is derived from the chunks. Thread-safe.
 */
@NullMarked
public final class Colocation {
    private final ConfigServices services;
    private final ChunkMigrations moves;

    public Colocation(ConfigServices services, ChunkMigrations moves) {
        this.services = services;
        this.moves = moves;
    }

    /** Runs a client's migration, for all members if the collection is in a group. */
    public void move(
            Namespace namespace,
            BsonDocument min,
            BsonDocument max,
            ShardId to,
            boolean waitForDelete,
            Operation operation) {
        ColocationGroup group =
                ColocationGroup.of(services.catalog(), namespace).orElse(null);
        if (group == null) {
            moves.move(namespace, min, max, to, waitForDelete, operation);
            return;
        }
        // The leader must not move while another member cannot follow.
        group.members().forEach(MovePlans::checkEnabled);
        services.locks()
                .acquire(
                        LockRequest.migrations(group.members().stream()
                                .map(CollectionRow::namespace)
                                .toList()),
                        operation)
                .close();
        ShardKey key = group.leader().key();
        BsonDocument low = group.translate(min, key);
        BsonDocument high = group.translate(max, key);
        if (Arrays.compareUnsigned(key.bounds().encode(low), key.bounds().encode(high)) >= 0) {
            throw ErrorCode.BAD_VALUE.because(
                    "The range from %s to %s is inside one colocated value of '%s', which moves only as a whole",
                    min, max, namespace);
        }
        moves.move(group.leader().namespace(), low, high, to, waitForDelete, operation);
        align(namespace, waitForDelete, operation);
    }

    /** Migrates until every member of a collection's group is where the leader's chunks say. */
    public void align(Namespace namespace, boolean waitForDelete, Operation operation) {
        Optional<ColocationGroup.Placement> next = nextMisplaced(namespace);
        while (next.isPresent()) {
            ColocationGroup.Placement range = next.get();
            try {
                moves.move(range.namespace(), range.min(), range.max(), range.shard(), waitForDelete, operation);
            } catch (CommandException e) {
                // If the leader has split or moved meanwhile, a zone can refuse a migration that is no longer needed.
                boolean refused = e.code() == ErrorCode.ILLEGAL_OPERATION || e.code() == ErrorCode.OPERATION_FAILED;
                if (!refused || nextMisplaced(namespace).equals(next)) {
                    throw e;
                }
            }
            next = nextMisplaced(namespace);
        }
    }

    /** Shares the splits of a collection's group, and returns the first range that must migrate. */
    private Optional<ColocationGroup.Placement> nextMisplaced(Namespace namespace) {
        return ColocationGroup.of(services.catalog(), namespace).flatMap(group -> {
            shareSplits(group);
            return leaderTable(services.catalog(), group)
                    .flatMap(wanted ->
                            misplaced(services.catalog(), group, wanted).findFirst());
        });
    }

    /** Starts the migrations between available shards for the members that are behind. Returns them by donor. */
    public Map<ShardId, CompletableFuture<MigrationRunner.Outcome>> follow(Set<ShardId> absent) {
        Map<ShardId, CompletableFuture<MigrationRunner.Outcome>> started = new HashMap<>();
        Set<ShardId> recipients = new HashSet<>();
        Map<SettledGroups.Version, RoutingTable> settled = new HashMap<>();
        for (ColocationGroup group : ColocationGroup.all(services.catalog().collections(Optional.empty()))) {
            SettledGroups.Version version = SettledGroups.Version.of(services.catalog(), group);
            Optional<RoutingTable> known = moves.settledGroups().table(version);
            if (known.isPresent()) {
                settled.put(version, known.get());
                continue;
            }
            boolean shared = addMissingBounds(group);
            Optional<RoutingTable> table = leaderTable(services.catalog(), group);
            List<ColocationGroup.Placement> behind = table.stream()
                    .flatMap(wanted -> misplaced(services.catalog(), group, wanted))
                    .toList();
            if (shared && behind.isEmpty() && version.equals(SettledGroups.Version.of(services.catalog(), group))) {
                table.ifPresent(wanted -> settled.put(version, wanted));
            }
            for (ColocationGroup.Placement range : behind) {
                try {
                    CollectionRow member = group.member(range.namespace()).orElseThrow();
                    boolean available = !absent.contains(range.shard())
                            && services.catalog()
                                    .chunk(
                                            range.namespace(),
                                            member.key().bounds().encode(range.min()))
                                    .filter(chunk -> !absent.contains(chunk.shard()))
                                    .isPresent();
                    if (available && member.mayMove() && recipients.add(range.shard())) {
                        services.plans()
                                .open(
                                        range.namespace(),
                                        range.min(),
                                        range.max(),
                                        range.shard(),
                                        services.settings().waitsForDelete())
                                .ifPresent(plan -> started.put(
                                        plan.from(), services.moves().run(plan)));
                    }
                } catch (CommandException retriedNextRound) {
                    recipients.remove(range.shard());
                }
            }
        }
        moves.settledGroups().replace(settled);
        return started;
    }

    /** Gives every member the bounds of all the others. */
    public void shareSplits(ColocationGroup group) {
        var _ = addMissingBounds(group);
    }

    /** Returns false if another operation prevented a split. */
    private boolean addMissingBounds(ColocationGroup group) {
        List<ChunkRow> chunks = group.members().stream()
                .flatMap(member -> services.catalog().chunks(member.namespace()).stream())
                .toList();
        boolean complete = true;
        for (CollectionRow member : group.members()) {
            ShardKey key = member.key();
            for (ChunkRow chunk : chunks) {
                BsonDocument point = group.translate(chunk.min(), key);
                byte[] encoded = key.bounds().encode(point);
                BooleanSupplier isMissing = () -> services.catalog()
                        .table(member.namespace())
                        .filter(table -> table.generation().equals(member.generation())
                                && !Arrays.equals(table.chunkOf(encoded).range().min(), encoded))
                        .isPresent();
                try {
                    if (!Arrays.equals(encoded, key.highest()) && isMissing.getAsBoolean()) {
                        var _ = services.splits()
                                .split(member.namespace(), Optional.of(member.generation()), List.of(point));
                    }
                } catch (CommandException e) {
                    if (e.code() != ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS && isMissing.getAsBoolean()) {
                        throw e;
                    }
                    complete = false;
                }
            }
        }
        return complete;
    }

    /** Returns the leader's table by whole prefix values. A value that spans several chunks goes with the last. */
    private static Optional<RoutingTable> leaderTable(ClusterCatalog catalog, ColocationGroup group) {
        Namespace leader = group.leader().namespace();
        Optional<RoutingTable> stored = catalog.table(leader);
        List<ChunkRow> rows = catalog.chunks(leader);
        ShardKey key = group.leader().key();
        if (stored.isEmpty()
                || rows.isEmpty()
                || !stored.get().generation().equals(group.leader().generation())) {
            return Optional.empty();
        }
        List<Chunk> chunks = new ArrayList<>();
        byte[] min = key.lowest();
        for (ChunkRow row : rows) {
            byte[] max = key.bounds().encode(group.translate(row.max(), key));
            if (!Arrays.equals(min, max)) {
                // Most bounds are unchanged, and sharing them saves their memory.
                max = Arrays.equals(max, row.range().max()) ? row.range().max() : max;
                chunks.add(new Chunk(
                        new KeyRange(min, max),
                        row.shard(),
                        stored.get().highest().asLong()));
                min = max;
            }
        }
        return Optional.of(RoutingTable.of(stored.get().head(), chunks));
    }

    /** Returns the chunks that are not on the shard of their lower bound, the leader's first. */
    private static Stream<ColocationGroup.Placement> misplaced(
            ClusterCatalog catalog, ColocationGroup group, RoutingTable wanted) {
        ShardKey key = wanted.key();
        return group.members().stream()
                .flatMap(member -> catalog.chunks(member.namespace()).stream().flatMap(chunk -> {
                    ShardId shard = wanted.ownerOf(key.bounds().encode(group.translate(chunk.min(), key)));
                    return shard.equals(chunk.shard())
                            ? Stream.empty()
                            : Stream.of(
                                    new ColocationGroup.Placement(member.namespace(), chunk.min(), chunk.max(), shard));
                }));
    }

    /** Gives each leader its group's size and whole prefix values as chunks. Only a leader whose followers have caught up moves. */
    static List<ClusterState.Collection> combine(
            ClusterCatalog catalog,
            SettledGroups settled,
            List<CollectionRow> rows,
            List<ClusterState.Collection> collections) {
        Map<UUID, ClusterState.Collection> byUuid = new LinkedHashMap<>();
        collections.forEach(each -> byUuid.put(each.uuid(), each));
        for (ColocationGroup group : ColocationGroup.all(rows)) {
            List<ClusterState.Collection> members = group.members().stream()
                    .map(row -> byUuid.get(row.uuid()))
                    .filter(Objects::nonNull)
                    .toList();
            Map<ShardId, Long> bytes = new HashMap<>();
            for (ClusterState.Collection member : members) {
                member.bytes().forEach((shard, size) -> bytes.merge(shard, size, Long::sum));
                byUuid.put(
                        member.uuid(),
                        new ClusterState.Collection(
                                member.table(), Map.of(), member.chunkBytes(), false, false, Set.of(), List.of()));
            }
            Optional<RoutingTable> known = settled.table(SettledGroups.Version.of(catalog, group));
            Optional<RoutingTable> table = known.or(() -> leaderTable(catalog, group));
            if (members.size() == group.members().size() && table.isPresent()) {
                ClusterState.Collection leader = members.getFirst();
                boolean aligned = known.isPresent()
                        || misplaced(catalog, group, table.get()).findAny().isEmpty();
                byUuid.put(
                        leader.uuid(),
                        new ClusterState.Collection(
                                table.get(),
                                bytes,
                                members.stream()
                                        .mapToLong(ClusterState.Collection::chunkBytes)
                                        .sum(),
                                aligned && members.stream().allMatch(ClusterState.Collection::mayMove),
                                aligned && members.stream().allMatch(ClusterState.Collection::mayLeave),
                                leader.jumbo(),
                                leader.zones()));
            }
        }
        return List.copyOf(byUuid.values());
    }
}
