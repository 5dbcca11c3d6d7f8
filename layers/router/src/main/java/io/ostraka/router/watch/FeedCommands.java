package io.ostraka.router.watch;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.remote.Shards;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Builds the commands that open a stream's cursors.
 *
 * @param collection the collection whose placement the stream follows, if any
 */
@NullMarked
record FeedCommands(StreamSpec spec, Optional<Namespace> collection) {
    private static final Set<String> START_OPTIONS = Set.of("resumeAfter", "startAfter", "startAtOperationTime");

    /** Translates a position in the whole stream to one among a shard's events. */
    ResumeToken startOn(ShardId shard, ResumeToken start) {
        if (start.kind() == ResumeToken.Kind.HIGH_WATER) {
            return start;
        }
        if (!shard.name().equals(start.shard())) {
            return start.on(shard.name());
        }
        return spec.routerStages().isPresent() && start.fragment() > 0 ? start.before() : start;
    }

    String database(ShardId shard) {
        return shard.equals(Shards.CATALOG) ? "config" : spec.request().database();
    }

    /** Returns the {@code aggregate} for a shard, which first advances to the time {@code reach}. */
    RawDocument aggregate(
            ShardId shard, ResumeToken after, Optional<StreamPoll.Watcher> watcher, Optional<Long> reach) {
        AggregateRequest request = spec.request();
        boolean onCatalog = shard.equals(Shards.CATALOG);
        RawBuilder command = new RawBuilder(512);
        if (onCatalog && collection.isEmpty()) {
            command.put("aggregate", "shards");
        } else if (!onCatalog && request.collection().isPresent()) {
            command.put("aggregate", request.collection().get());
        } else {
            command.put("aggregate", 1);
        }
        RawBuilder options = onCatalog ? new RawBuilder().put("fullDocument", "whenAvailable") : clientOptions();
        options.put("startAfter", after.toRaw()).put(ChangeStreamRequest.SHARD, shard.name());
        watcher.ifPresent(id -> options.put(StreamPoll.Watcher.OPTION, id.toRaw()));
        command.openArray("pipeline")
                .put("0", new RawBuilder().put("$changeStream", options.build()).build());
        List<RawDocument> stages = onCatalog ? PlacementEvent.stages(collection) : spec.shardStages();
        for (int i = 0; i < stages.size(); i++) {
            command.put(Integer.toString(i + 1), stages.get(i));
        }
        command.close()
                .openDocument("cursor")
                .put("batchSize", ShardFeed.BATCH_SIZE)
                .close();
        if (!onCatalog) {
            request.let().ifPresent(let -> command.put("let", let));
            request.collation().ifPresent(collation -> command.put("collation", collation));
        }
        reach.ifPresent(time -> command.openDocument("readConcern")
                .put("level", "majority")
                .put("afterClusterTime", new BsonTimestamp(time))
                .close());
        return command.build();
    }

    private RawBuilder clientOptions() {
        RawBuilder options = new RawBuilder(256);
        boolean looksUp = spec.routerStages().isPresent();
        RawCursor option = Objects.requireNonNull(
                        spec.request().pipeline().getFirst().find("$changeStream"))
                .document()
                .cursor();
        while (option.next()) {
            if (looksUp
                    && option.nameEquals("fullDocumentBeforeChange")
                    && option.string().equals("required")) {
                // Only the router's stages can tell whether the event is wanted.
                options.put(option.name(), "whenAvailable");
            } else if (!(looksUp && option.nameEquals("fullDocument")) && !START_OPTIONS.contains(option.name())) {
                options.element(option);
            }
        }
        return options;
    }
}
