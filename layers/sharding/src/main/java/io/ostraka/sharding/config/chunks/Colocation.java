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
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
        while (true) {
            Optional<ColocationGroup> group = ColocationGroup.of(services.catalog(), namespace);
            group.ifPresent(this::shareSplits);
            ColocationGroup.Placement next = group.flatMap(
                            found -> misplaced(services.catalog(), found).findFirst())
                    .orElse(null);
            if (next == null) {
                return;
            }
            moves.move(next.namespace(), next.min(), next.max(), next.shard(), waitForDelete, operation);
        }
    }

    /** Runs a balancer round's migrations for the members that are behind. Returns their outcomes by donor. */
    public Map<ShardId, MigrationRunner.Outcome> follow() {
        Map<ShardId, CompletableFuture<MigrationRunner.Outcome>> started = new HashMap<>();
        Set<ShardId> recipients = new HashSet<>();
        for (ColocationGroup group : ColocationGroup.all(services.catalog().collections(Optional.empty()))) {
            shareSplits(group);
            for (ColocationGroup.Placement range :
                    misplaced(services.catalog(), group).toList()) {
                try {
                    if (group.member(range.namespace()).orElseThrow().mayMove() && recipients.add(range.shard())) {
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
        Map<ShardId, MigrationRunner.Outcome> outcomes = new HashMap<>();
        started.forEach((donor, outcome) -> outcomes.put(donor, outcome.join()));
        return outcomes;
    }

    /** Gives every member the bounds of all the others. */
    public void shareSplits(ColocationGroup group) {
        List<BsonDocument> bounds = group.members().stream()
                .flatMap(member -> services.catalog().chunks(member.namespace()).stream())
                .map(ChunkRow::min)
                .toList();
        for (CollectionRow member : group.members()) {
            ShardKey key = member.key();
            for (BsonDocument bound : bounds) {
                BsonDocument point = group.translate(bound, key);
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
                }
            }
        }
    }

    /** Returns the chunks that are not on the shard of their lower bound, the leader's first. */
    private static Stream<ColocationGroup.Placement> misplaced(ClusterCatalog catalog, ColocationGroup group) {
        return group.members().stream().flatMap(member -> {
            NavigableMap<byte[], ShardId> wanted = new TreeMap<>(Arrays::compareUnsigned);
            group.placement(catalog, member.namespace(), member.key())
                    .forEach(range -> wanted.put(member.key().bounds().encode(range.min()), range.shard()));
            return catalog.chunks(member.namespace()).stream()
                    .flatMap(chunk ->
                            Optional.ofNullable(wanted.floorEntry(chunk.range().min()))
                                    .map(Map.Entry::getValue)
                                    .filter(shard -> !shard.equals(chunk.shard()))
                                    .map(shard -> new ColocationGroup.Placement(
                                            member.namespace(), chunk.min(), chunk.max(), shard))
                                    .stream());
        });
    }

    /** Gives each leader its group's size and whole prefix values as chunks. Only a leader whose followers have caught up moves. */
    static List<ClusterState.Collection> combine(
            ClusterCatalog catalog, List<CollectionRow> rows, List<ClusterState.Collection> collections) {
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
            if (members.size() == group.members().size()) {
                ClusterState.Collection leader = members.getFirst();
                ShardKey key = leader.table().key();
                List<Chunk> chunks = group.placement(catalog, group.leader().namespace(), key).stream()
                        .map(range -> new Chunk(
                                new KeyRange(
                                        key.bounds().encode(range.min()),
                                        key.bounds().encode(range.max())),
                                range.shard(),
                                leader.table().highest().asLong()))
                        .toList();
                boolean aligned = misplaced(catalog, group).findAny().isEmpty();
                byUuid.put(
                        leader.uuid(),
                        new ClusterState.Collection(
                                RoutingTable.of(leader.table().head(), chunks),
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
