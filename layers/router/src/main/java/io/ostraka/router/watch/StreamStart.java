package io.ostraka.router.watch;

import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Where a stream starts, and which shards it reads there.
 *
 * @param isNow whether the client gave no start
 * @param shardsTime the time at which the names in {@code shards} mean the right shards. A new one can reuse a name.
 * @param target the stream's current target, whose time can be before or after the position
 */
@NullMarked
record StreamStart(
        ResumeToken position, boolean isNow, StreamShards shards, long shardsTime, Optional<StreamTarget> target) {

    /**
     * Plans the start of a stream, and opens its catalog feed. Throws ChangeStreamHistoryLost if it would skip events there.
     *
     * @param requested a time as a high-water mark, or the token of a router or a replica set
     */
    static StreamStart plan(Optional<ResumeToken> requested, ClusterHistory history, HistoryCheck check) {
        if (requested.isEmpty()) {
            Optional<StreamTarget> target = history.target();
            long now = history.startTime(target.flatMap(StreamTarget::owners).map(StreamShards::shards));
            return inCluster(ResumeToken.highWater(now), true, target, history, check);
        }
        List<PlacementEvent.ShardAdded> shards = history.shards().shards();
        if (shards.isEmpty()) {
            throw ErrorCode.SHARD_NOT_FOUND.because(
                    "Cannot resume a change stream: the cluster has no shard. Add the replica set with sh.addShard() first.");
        }
        // The cluster continues the history of its first shard.
        PlacementEvent.ShardAdded first = shards.getFirst();
        ResumeToken position = requested.get().assignedTo(first.shard().name());
        if (requested.get().isOfReplicaSet()) {
            check.checkHasEvent(first, position.time());
        }
        check.checkLaterShards(shards, position);
        Optional<StreamTarget> target = history.target();
        if (!first.isAfter(position.time())) {
            return inCluster(position, false, target, history, check);
        }
        history.followCatalog(first.topologyTime() - 1, first.topologyTime());
        check.checkIsFirst(first);
        return new StreamStart(
                position, false, new StreamShards.Unknown(Set.of(first.shard())), first.topologyTime(), target);
    }

    private static StreamStart inCluster(
            ResumeToken position,
            boolean isNow,
            Optional<StreamTarget> target,
            ClusterHistory history,
            HistoryCheck check) {
        long time = position.time();
        // The catalog feed must report every change that the target or the list of shards lacks.
        long known = target.map(StreamTarget::time).orElseGet(() -> earlier(time, history.clusterTime()));
        history.followCatalog(earlier(time, known), known);
        StreamShards shards = target.flatMap(current -> ownersAt(position, current, history, check))
                .orElseGet(() -> allAt(position, history, check));
        return new StreamStart(position, isNow, shards, time, target);
    }

    /** Undoes the placement events between the position and the target. */
    private static Optional<StreamShards> ownersAt(
            ResumeToken position, StreamTarget target, ClusterHistory history, HistoryCheck check) {
        Optional<StreamShards.Owners> owners = target.owners();
        Optional<List<PlacementEvent>> between = owners.flatMap(_ -> history.events(position.time(), target.time()));
        if (between.isEmpty()) {
            return Optional.empty();
        }
        for (PlacementEvent event : between.get().reversed()) {
            owners = owners.flatMap(later -> later.before(event));
        }
        return owners.map(found -> {
            Set<ShardId> readable = new TreeSet<>(found.shards());
            readable.removeIf(shard -> between.get().contains(new PlacementEvent.ShardRemoved(shard))
                    && !check.mustRead(shard, position.time(), position));
            return new StreamShards.Owners(readable, found.generation());
        });
    }

    private static StreamShards allAt(ResumeToken position, ClusterHistory history, HistoryCheck check) {
        ClusterHistory.Membership members = history.shardsAt(position.time());
        Set<ShardId> readable = members.all();
        readable.removeIf(
                shard -> members.removed().contains(shard) && !check.mustRead(shard, position.time(), position));
        return new StreamShards.Unknown(readable);
    }

    private static long earlier(long one, long other) {
        return Long.compareUnsigned(one, other) < 0 ? one : other;
    }
}
