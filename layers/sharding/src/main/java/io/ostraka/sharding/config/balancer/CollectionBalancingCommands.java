package io.ostraka.sharding.config.balancer;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.Zone;
import io.ostraka.sharding.catalog.ChunkMerges;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.ShardingSettings;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Commands for the balancing settings of one collection.
 *
 * <pre>
 * { configureCollectionBalancing: "db.coll", chunkSize: MiB?, defragmentCollection: bool?, enableAutoMerger: bool?,
 *   enableBalancing: bool?, balanceByLoad: bool? } →  { }
 * { mergeAllChunksOnShard: "db.coll", shard, maxNumberOfChunksToMerge: n? }                            →  { }
 * </pre>
 *
 * A chunk size of 0 means the cluster's again.
 */
public final class CollectionBalancingCommands {
    private final ConfigServices services;
    private final Zones zones;
    private final ChunkMerges merges;

    public CollectionBalancingCommands(ConfigServices services, Zones zones) {
        this.services = services;
        this.zones = zones;
        this.merges = new ChunkMerges(services.catalog(), services.splits());
    }

    private record BalancingRequest(
            Namespace namespace,
            Optional<Double> chunkSize,
            Optional<Boolean> defragment,
            Optional<Boolean> autoMerger,
            Optional<Boolean> balancing,
            Optional<Boolean> byLoad) {}

    private record MergeRequest(Namespace namespace, ShardId shard, long most) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.CONFIGURE_COLLECTION_BALANCING
                        .forwarded()
                        .withParser(CollectionBalancingCommands::balancing)
                        .handle(this::configure),
                ShardingSpecs.MERGE_ALL_CHUNKS_ON_SHARD
                        .forwarded()
                        .withParser(CollectionBalancingCommands::merging)
                        .handle(this::merge));
    }

    private static BalancingRequest balancing(Fields fields) {
        Optional<Double> size =
                fields.value("chunkSize").map(value -> value.asNumber().doubleValue());
        if (size.isPresent()
                && size.get() != 0
                && (size.get() < 1 || size.get() > ShardingSettings.MAX_CHUNK_MEGABYTES)) {
            throw INVALID_OPTIONS.because(
                    "chunkSize must be 0 or from 1 to %d MiB, not %s",
                    ShardingSettings.MAX_CHUNK_MEGABYTES, size.get());
        }
        return new BalancingRequest(
                Namespace.parse(fields.ownString()),
                size,
                fields.has("defragmentCollection")
                        ? Optional.of(fields.bool("defragmentCollection", false))
                        : Optional.empty(),
                fields.has("enableAutoMerger") ? Optional.of(fields.bool("enableAutoMerger", true)) : Optional.empty(),
                fields.value("enableBalancing").map(_ -> fields.bool("enableBalancing", true)),
                fields.value(ShardingSettings.BALANCE_BY_LOAD)
                        .map(_ -> fields.bool(ShardingSettings.BALANCE_BY_LOAD, true)));
    }

    private static MergeRequest merging(Fields fields) {
        long most = fields.wholeNumber("maxNumberOfChunksToMerge", Integer.MAX_VALUE);
        fields.wholeNumber("maxTimeProcessingChunksMS");
        if (most < 2) {
            throw BAD_VALUE.because("maxNumberOfChunksToMerge must be at least 2, not %d", most);
        }
        return new MergeRequest(Namespace.parse(fields.ownString()), new ShardId(fields.requiredString("shard")), most);
    }

    private CollectionRow row(Namespace namespace) {
        return services.catalog()
                .collection(namespace)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("Collection '%s' is not sharded", namespace));
    }

    private BsonDocument configure(BalancingRequest request, Operation operation) {
        CollectionRow unused = row(request.namespace);
        boolean unusedFound = services.changes().edit(request.namespace, row -> {
            request.chunkSize.ifPresent(size -> {
                if (size == 0) {
                    row.remove("maxChunkSizeBytes");
                } else {
                    row.put("maxChunkSizeBytes", new BsonInt64((long) (size * ShardingSettings.MEGABYTE)));
                }
            });
            request.autoMerger.ifPresent(on -> row.put("enableAutoMerge", BsonBoolean.valueOf(on)));
            request.balancing.ifPresent(on -> row.put("noBalance", BsonBoolean.valueOf(!on)));
            request.byLoad.ifPresent(on -> row.put(ShardingSettings.BALANCE_BY_LOAD, BsonBoolean.valueOf(on)));
            if (request.defragment.orElse(false)) {
                ColocationGroup.reject(services.catalog(), request.namespace, "defragment");
            }
            request.defragment.ifPresent(on -> defragment(row, on));
        });
        if (request.chunkSize.isPresent()) {
            services.catalog()
                    .table(request.namespace)
                    .ifPresent(table -> table.shards().forEach(shard -> refresh(shard, request.namespace, operation)));
        }
        return new BsonDocument();
    }

    /** Switched off, it merges once more what lies side by side by then. */
    private static void defragment(BsonDocument row, boolean on) {
        boolean runs = CollectionRow.of(row).defragmentation().isPresent();
        if (on && !runs) {
            row.put(Defragmenter.WANTED, BsonBoolean.TRUE);
            row.put(Defragmenter.PHASE, new BsonString(Defragmenter.FIRST));
        } else if (!on && runs) {
            row.put(Defragmenter.PHASE, new BsonString(Defragmenter.LAST));
        }
    }

    private BsonDocument merge(MergeRequest request, Operation operation) {
        CollectionRow row = row(request.namespace);
        ShardId shard = services.catalog().shard(request.shard).id();
        List<byte[]> edges = new ArrayList<>();
        for (Zone zone : zones.of(row)) {
            edges.add(zone.range().min());
            edges.add(zone.range().max());
        }
        int unused = merges.mergeAll(request.namespace, shard, request.most, edges);
        return new BsonDocument();
    }

    /** Makes a shard split by the new chunk size. */
    private void refresh(ShardId shard, Namespace namespace, Operation operation) {
        try {
            var _ = services.shards()
                    .call(
                            shard,
                            new RefreshPlacementRequest(namespace, false).toBson(),
                            operation.deadline().atMost(5_000));
        } catch (CommandException unreachable) {
            // The shard loads the size with its next routing table.
        }
    }
}
