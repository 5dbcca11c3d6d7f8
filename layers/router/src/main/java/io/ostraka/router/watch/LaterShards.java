package io.ostraka.router.watch;

import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the events that a stream would skip, because it reads each shard but the first only from its addition. They matter if the
 * shard brought the stream's data into the cluster.
 */
@NullMarked
record LaterShards(ClusterServices services, FeedFactory factory, ChangeStreamRequest request) {
    /**
     * Throws ChangeStreamHistoryLost if a stream from this time or high-water mark would skip such events.
     *
     * @param shards the current shards, oldest first
     */
    void check(List<PlacementEvent.ShardAdded> shards, ResumeToken start, Operation operation) {
        List<PlacementEvent.ShardAdded> later =
                shards.stream().skip(1).filter(added -> added.isAfter(start)).toList();
        // A stream of the whole cluster may belong to a consumer that was already reading the existing shards.
        if (request.database().isEmpty()
                && shards.stream()
                        .anyMatch(
                                added -> !added.isAfter(start) && !added.shard().equals(ShardId.CONFIG))) {
            return;
        }
        for (PlacementEvent.ShardAdded added : later) {
            if (broughtData(added, start, operation) && hasEarlierEvents(added, start)) {
                throw ErrorCode.CHANGE_STREAM_HISTORY_LOST
                        .because(
                                "Cannot resume the change stream: shard '%s' has events from before it was added, and the cluster continues only the history of its first shard. Read them from that replica set, or start from a later time.",
                                added.shard().name())
                        .labelled("NonResumableChangeStreamError");
            }
        }
    }

    /** {@code addShard} records the placement of a replica set's databases just before the shard's topology time. */
    private boolean broughtData(PlacementEvent.ShardAdded added, ResumeToken start, Operation operation) {
        Document query = new Document("shards", added.shard().name())
                .append("uuid", new Document("$exists", false))
                .append(
                        "timestamp",
                        new Document("$gt", new BsonTimestamp(start.time()))
                                .append("$lt", new BsonTimestamp(added.topologyTime())));
        request.database().ifPresent(database -> query.append("nss", database));
        Document count = new Document("count", "placementHistory").append("query", query);
        return services.config()
                        .run("config", RawDocument.of(count.toBsonDocument()), true, operation)
                        .toBson()
                        .getNumber("n")
                        .intValue()
                > 0;
    }

    /** Also true if the first batch is empty and ends before the addition. */
    private boolean hasEarlierEvents(PlacementEvent.ShardAdded added, ResumeToken start) {
        ShardFeed feed = factory.open(
                        Set.of(added.shard()),
                        added.topologyTime(),
                        start,
                        Optional.of(new BsonTimestamp(added.topologyTime())))
                .getFirst();
        try {
            return added.isAfter(feed.buffered().stream()
                    .findFirst()
                    .map(ResumeToken::ofEvent)
                    .orElse(feed.batchEnd()));
        } finally {
            feed.close();
        }
    }
}
