package io.ostraka.sharding.config.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.ChunkPart;
import io.ostraka.sharding.balancer.ClusterLoad;
import io.ostraka.sharding.balancer.ClusterState;
import io.ostraka.sharding.balancer.LoadMoves;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.ChunkRequests.ChunkSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.ChunkSizesReply;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Assembles the policy's {@link ClusterLoad} from samples, settings and earlier rounds. Thread-safe. */
@NullMarked
public final class LoadInputs {
    private static final long SIZE_TIMEOUT_MILLIS = 30_000;

    private final ConfigServices services;
    private final LoadCollector collector;
    private final LoadMoves moves = new LoadMoves();
    private final StoredLoadMoves stored;
    private boolean restored;

    public LoadInputs(ConfigServices services, LoadCollector collector) {
        this.services = services;
        this.collector = collector;
        stored = new StoredLoadMoves(services);
    }

    private synchronized LoadMoves moves() {
        if (!restored) {
            moves.restore(stored.read(), nowMillis());
            restored = true;
        }
        return moves;
    }

    /** Returns the load, treating the {@code assumed} collections as if they had {@code balanceByLoad}. */
    ClusterLoad load(ClusterState state, Set<UUID> assumed) {
        Set<UUID> balanced = new HashSet<>();
        Set<UUID> merged = new HashSet<>();
        for (CollectionRow row : services.catalog().collections(Optional.empty())) {
            if (!row.isUnsplittable()
                    && (assumed.contains(row.uuid()) || services.settings().balancesByLoad(row))) {
                balanced.add(row.uuid());
            }
            if (row.mayMerge() && services.settings().automerge()) {
                merged.add(row.uuid());
            }
        }
        if (balanced.isEmpty() || state.shards().size() + state.absent().size() < 2) {
            return ClusterLoad.NONE;
        }
        LoadCollector.Snapshot snapshot = collector.snapshot(state);
        List<ClusterLoad.Sample> samples = ofLeaders(snapshot.samples());
        return new ClusterLoad(
                samples,
                balanced,
                snapshot.unsampled(),
                services.settings().autosplit(),
                moves().history(nowMillis() - services.settings().loadCooling().toMillis(), merged),
                (collection, part) -> measure(collection, part, samples));
    }

    void record(ClusterState state, ClusterLoad load, BalancerPolicy.Plan plan, List<BalancerPolicy.Move> committed) {
        moves().record(state, load, plan, committed, nowMillis());
        stored.write(moves().ranges());
    }

    void recordLate(List<BalancerPolicy.Move> committed) {
        moves().recordLate(committed, nowMillis());
        stored.write(moves().ranges());
    }

    private long nowMillis() {
        return services.clock().nanos() / 1_000_000;
    }

    private ChunkRow chunk(ClusterState.Collection collection, KeyRange range) {
        Namespace namespace = collection.table().namespace();
        return services.catalog()
                .chunk(namespace, range.min())
                .orElseThrow(
                        () -> ErrorCode.NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
    }

    /** Returns {@code {min, max}}. Each bound is a sampled key or a bound of the stored chunk, also in a dry run. */
    BsonDocument bounds(ClusterState.Collection collection, KeyRange range, List<ClusterLoad.Sample> samples) {
        ChunkRow chunk = chunk(collection, range);
        BsonDocument bounds = new BsonDocument("min", chunk.min()).append("max", chunk.max());
        if (!chunk.range().equals(range)) {
            if (Arrays.compareUnsigned(chunk.range().max(), range.max()) < 0) {
                // A colocated value can span several stored chunks.
                services.catalog().chunks(collection.table().namespace()).stream()
                        .filter(each -> Arrays.equals(each.range().max(), range.max()))
                        .forEach(last -> bounds.put("max", last.max()));
            }
            Map.of("min", range.min(), "max", range.max())
                    .forEach((name, key) -> samples.stream()
                            .filter(sample -> Arrays.equals(sample.key(), key)
                                    && sample.collection().equals(collection.uuid()))
                            .findFirst()
                            .ifPresent(sample -> bounds.put(name, sample.bound().toBson())));
        }
        return bounds;
    }

    private OptionalLong measure(ClusterState.Collection collection, ChunkPart part, List<ClusterLoad.Sample> samples) {
        try {
            Namespace namespace = collection.table().namespace();
            BsonDocument bounds = bounds(collection, part.range(), samples);
            List<ChunkSizesRequest> requests = ColocationGroup.of(services.catalog(), namespace)
                    .map(group -> group.members().stream()
                            .map(member -> new ChunkSizesRequest(
                                    member.namespace(),
                                    List.of(
                                            member.equals(group.leader())
                                                    ? bounds
                                                    : new BsonDocument(
                                                                    "min",
                                                                    group.translate(
                                                                            bounds.getDocument("min"), member.key()))
                                                            .append(
                                                                    "max",
                                                                    group.translate(
                                                                            bounds.getDocument("max"), member.key())))))
                            .toList())
                    .orElseGet(() -> List.of(new ChunkSizesRequest(namespace, List.of(bounds))));
            ShardId owner = chunk(collection, part.range()).shard();
            return OptionalLong.of(requests.stream()
                    .mapToLong(request -> ChunkSizesReply.parse(services.shards()
                                    .call(owner, request.toBson(), Deadline.in(services.clock(), SIZE_TIMEOUT_MILLIS)))
                            .bytes()
                            .getFirst())
                    .sum());
        } catch (CommandException error) {
            // Drains and other collections must not wait for this range.
            return OptionalLong.empty();
        }
    }

    /** Counts the operations on a colocated collection for its leader, by whole prefix values. */
    private List<ClusterLoad.Sample> ofLeaders(List<ClusterLoad.Sample> samples) {
        Map<UUID, ColocationGroup> groups = new HashMap<>();
        Map<UUID, ClusterLoad.GroupMember> members = new HashMap<>();
        ColocationGroup.all(services.catalog().collections(Optional.empty()))
                .forEach(group -> group.members().forEach(member -> {
                    groups.put(member.uuid(), group);
                    members.put(member.uuid(), new ClusterLoad.GroupMember(member.namespace(), group.fields()));
                }));
        return samples.stream()
                .map(sample -> {
                    ColocationGroup group = groups.get(sample.collection());
                    if (group == null || sample.key().length == 0) {
                        return sample;
                    }
                    ShardKey key = group.leader().key();
                    BsonDocument bound = group.translate(sample.bound().toBson(), key);
                    return new ClusterLoad.Sample(
                            sample.shard(),
                            group.leader().uuid(),
                            key.bounds().encode(bound),
                            RawDocument.of(bound),
                            sample.period(),
                            sample.rate(),
                            Optional.ofNullable(members.get(sample.collection())));
                })
                .toList();
    }
}
