package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.protocol.ChunkRequests.ChunkSizesRequest;
import io.ostraka.sharding.protocol.ChunkRequests.SplitPointsRequest;
import io.ostraka.sharding.protocol.MigrationReplies.ChunkSizesReply;
import io.ostraka.sharding.protocol.Replies.SplitPointsReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/**
 * Where a chunk can be split, for {@code split} by {@code find} or {@code bounds}.
 *
 * <pre>
 * { _shardsvrSplitPoints: ns, min, max, median: true }             →  { points: [bound] }   none: one key value only
 * { _shardsvrSplitPoints: ns, min, max, bytes: n, fromTop: bool }  →  { points: [bound] }   where about so many bytes end, counted
 *                                                                      from below or from the top; none: the range holds no more
 * </pre>
 */
public final class SplitCommand {

    private SplitCommand() {}

    /** {@code { _shardsvrChunkSizes: ns, ranges: [{min, max} ...], estimate?, rangeDeletions? }  →  { bytes: [n ...], hasRangeDeletions? }} */
    public static Command<?> sizes(Snapshots snapshots) {
        return CommandSpec.internal(ChunkSizesRequest.NAME, CommandRequirements.Kind.READ, ChunkSizesRequest::parse)
                .handle((request, operation) -> {
                    List<Long> bytes = new ArrayList<>();
                    try (Snapshot snapshot = snapshots.open()) {
                        CollectionEntry entry = snapshot.catalog().get(request.namespace());
                        ShardKey key = key(snapshots, request.namespace());
                        List<KeyRange> ranges = request.ranges().stream()
                                .map(range -> new KeyRange(
                                        key.bounds().encode(range.getDocument("min")),
                                        key.bounds().encode(range.getDocument("max"))))
                                .toList();
                        for (long size : RangeSizes.of(snapshot, entry, key, ranges, request.estimate(), operation)) {
                            bytes.add(size);
                        }
                        boolean hasRangeDeletions = request.rangeDeletions()
                                && RangeDeleter.trackedRanges(snapshot, entry.uuid())
                                        .anyMatch(tracked -> ranges.stream().anyMatch(tracked::overlaps));
                        return new ChunkSizesReply(bytes, hasRangeDeletions).toBson();
                    }
                });
    }

    private static ShardKey key(Snapshots snapshots, Namespace namespace) {
        return snapshots
                .catalog()
                .find(namespace)
                .flatMap(CollectionEntry::ownership)
                .map(Ownership::key)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because(
                        "'%s' is not sharded according to this shard's metadata", namespace));
    }

    public static Command<?> of(Splitter splitter, Snapshots snapshots) {
        return CommandSpec.internal(SplitPointsRequest.NAME, CommandRequirements.Kind.READ, SplitPointsRequest::parse)
                .handle((request, operation) -> {
                    ShardKey key = key(snapshots, request.namespace());
                    KeyRange range = new KeyRange(
                            key.bounds().encode(request.min()), key.bounds().encode(request.max()));
                    List<BsonDocument> points = new ArrayList<>();
                    if (request.bytes() > 0) {
                        try (Snapshot snapshot = snapshots.open()) {
                            CollectionEntry entry = snapshot.catalog().get(request.namespace());
                            part(snapshot, entry, key, range, request, operation)
                                    .ifPresent(points::add);
                        }
                        return new SplitPointsReply(points).toBson();
                    }
                    splitter.median(request.namespace(), key, range, operation).ifPresent(points::add);
                    return new SplitPointsReply(points).toBson();
                });
    }

    private static Optional<BsonDocument> part(
            Snapshot snapshot,
            CollectionEntry entry,
            ShardKey key,
            KeyRange range,
            SplitPointsRequest request,
            Operation operation) {
        long below = request.fromTop()
                ? SplitPoints.count(snapshot, entry, key, range, operation).bytes() - request.bytes()
                : request.bytes();
        return below > 0 ? SplitPoints.after(snapshot, entry, key, range, below, operation) : Optional.empty();
    }
}
