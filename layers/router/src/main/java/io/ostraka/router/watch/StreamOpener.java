package io.ostraka.router.watch;

import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ReadTimes;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Opens the change streams of a router. Thread-safe. */
@NullMarked
public final class StreamOpener {
    private final ClusterServices services;
    private final MemberPollers pollers;

    public StreamOpener(ClusterServices services) {
        this.services = services;
        pollers = new MemberPollers(services.threads(), services.clock(), services.ids());
    }

    public OpenCursor open(StreamSpec spec, Operation operation) {
        ReadTimes times = services.gather().times();
        BsonTimestamp seen = times.afterClient(operation);
        StreamRouting routing = new StreamRouting(services, spec.stage(), spec.condition(), operation);
        // The cluster continues the history of its first shard.
        List<PlacementEvent.ShardAdded> shards =
                spec.stage().start().isPresent() ? routing.shardsByAge(operation) : List.of();
        Optional<PlacementEvent.ShardAdded> first = shards.stream().findFirst();
        Optional<ResumeToken> given = spec.stage()
                .start()
                .map(token -> token.assignedTo(first.orElseThrow().shard().name()));
        Optional<StreamTarget> target = routing.target(operation);
        Optional<BsonTimestamp> now = given.isPresent()
                ? Optional.empty()
                : Optional.of(times.streamStart(seen, target.map(StreamTarget::shards), operation));
        ResumeToken start =
                given.orElseGet(() -> ResumeToken.highWater(now.orElseThrow().getValue()));
        FeedFactory factory = new FeedFactory(services, pollers, routing, spec, operation);
        if (spec.stage().start().filter(ResumeToken::isOfReplicaSet).isPresent()) {
            checkHasEvent(
                    new FeedFactory(services, pollers, routing, spec.everyToken(), operation),
                    first.orElseThrow(),
                    start.time());
        }
        if (given.isPresent() && start.kind() == ResumeToken.Kind.HIGH_WATER) {
            new LaterShards(services, factory, spec.stage()).check(shards, start, operation);
        }
        return new ClusterStream(
                FeedSet.open(
                        factory, routing, target, start, now, first.filter(added -> added.isAfter(start)), operation),
                spec,
                start,
                services.time());
    }

    /** A token does not name its replica set. The earlier events of one that joined later are not in the cluster's history. */
    private static void checkHasEvent(FeedFactory factory, PlacementEvent.ShardAdded first, long time) {
        ShardFeed feed = factory.open(
                        Set.of(first.shard()),
                        first.topologyTime(),
                        ResumeToken.highWater(time - 1),
                        Optional.of(new BsonTimestamp(time)))
                .getFirst();
        try {
            if (feed.batchEnd().compareTo(ResumeToken.highWater(time)) >= 0
                    && feed.buffered().stream()
                            .noneMatch(event -> ResumeToken.ofEvent(event).time() == time)) {
                throw ErrorCode.CHANGE_STREAM_HISTORY_LOST
                        .because(
                                "Cannot resume the change stream: its token is from a replica set, but the cluster's oldest shard, '%s', has no such event. Start from a later time.",
                                first.shard().name())
                        .labelled("NonResumableChangeStreamError");
            }
        } finally {
            feed.close();
        }
    }

    /** Returns the shards that the stream reads once it has caught up. */
    public Set<ShardId> shards(StreamSpec spec, Operation operation) {
        return new StreamRouting(services, spec.stage(), spec.condition(), operation)
                .target(operation)
                .map(StreamTarget::shards)
                .orElseGet(() -> new TreeSet<>(services.shards().all(operation)));
    }
}
