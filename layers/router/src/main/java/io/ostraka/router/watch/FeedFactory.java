package io.ostraka.router.watch;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Signal;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.OpenOnShards;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.remote.Shards;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Creates the feeds of one stream, and builds the commands that open their cursors. */
@NullMarked
final class FeedFactory {
    private static final Set<String> START_OPTIONS = Set.of("resumeAfter", "startAfter", "startAtOperationTime");

    private final ClusterServices services;
    private final MemberPollers pollers;
    private final StreamRouting routing;
    private final StreamSpec spec;
    private final Operation aggregate;
    private final OpenOnShards onShards;
    private final Signal changed = new Signal();

    /** Creates a factory whose cursors use the read preference and comment of the client's {@code aggregate}. */
    FeedFactory(
            ClusterServices services,
            MemberPollers pollers,
            StreamRouting routing,
            StreamSpec spec,
            Operation aggregate) {
        this.services = services;
        this.pollers = pollers;
        this.routing = routing;
        this.spec = spec;
        this.aggregate = aggregate;
        onShards = new OpenOnShards(services.gather(), services.shards(), services.threads(), services.clock());
    }

    /** Is signalled when one of the feeds has changed. */
    Signal changed() {
        return changed;
    }

    /**
     * Opens cursors on all these shards or on none, as part of the client's {@code aggregate}.
     *
     * @param now the start time if the client gave none. Each shard advances to it, so that every later write is reported.
     */
    List<ShardFeed> open(Set<ShardId> shards, ResumeToken start, Optional<BsonTimestamp> now) {
        return open(shards, start.time(), start, now);
    }

    /** Opens cursors on the shards that had these names at the time {@code addedBy}, which can be after the start. */
    List<ShardFeed> open(Set<ShardId> shards, long addedBy, ResumeToken start, Optional<BsonTimestamp> now) {
        if (shards.isEmpty()) {
            return List.of();
        }
        Map<ShardId, ShardFeed> feeds = new TreeMap<>();
        shards.forEach(shard -> feeds.put(shard, create(shard, addedBy, start)));
        try {
            Function<ShardId, RawDocument> command = shard -> {
                ShardFeed feed = Objects.requireNonNull(feeds.get(shard));
                return command(shard, feed.position(), feed.watcher(), now);
            };
            for (ShardCursor cursor : onShards.open(
                            database(shards.iterator().next()), shards, command, false, aggregate)
                    .cursors()) {
                Objects.requireNonNull(feeds.get(cursor.shard())).adopt(cursor);
            }
            return List.copyOf(feeds.values());
        } catch (RuntimeException failed) {
            feeds.values().forEach(ShardFeed::close);
            throw failed;
        }
    }

    /** Creates a feed of the shard that had this name at a time. Its first request opens its cursor. */
    ShardFeed create(ShardId shard, long time, ResumeToken start) {
        Predicate<Namespace> collections = shard.equals(Shards.CATALOG)
                ? namespace -> namespace.database().equals("config")
                : spec.stage()::concerns;
        return new ShardFeed(
                shard,
                startOn(shard, start),
                (after, watcher, operation) ->
                        reopen(shard, time, command(shard, after, watcher, Optional.empty()), operation),
                routing.isEnabled() ? Optional.of(pollers.register(collections, changed)) : Optional.empty(),
                changed,
                pollers,
                services);
    }

    /** Translates a position in the whole stream to one among a shard's events. */
    private ResumeToken startOn(ShardId shard, ResumeToken start) {
        if (start.kind() == ResumeToken.Kind.HIGH_WATER) {
            return start;
        }
        if (!shard.name().equals(start.shard())) {
            return start.on(shard.name());
        }
        return spec.routerStages().isPresent() && start.fragment() > 0 ? start.before() : start;
    }

    private ShardCursor reopen(ShardId shard, long time, RawDocument command, Operation background) {
        // A new shard with a removed one's name lacks its events.
        boolean onConfigServers = shard.equals(Shards.CATALOG) || shard.equals(ShardId.CONFIG);
        if (!onConfigServers && !routing.existedAt(shard, time, background)) {
            throw ResumableErrors.historyLost(shard);
        }
        Operation asClient = new Operation(
                0,
                background.client(),
                "aggregate",
                RawDocument.EMPTY,
                aggregate.options().ofRead(database(shard)),
                background.deadline(),
                background.startedNanos());
        return onShards.open(database(shard), Set.of(shard), _ -> command, false, asClient)
                .cursors()
                .getFirst();
    }

    private String database(ShardId shard) {
        return shard.equals(Shards.CATALOG) ? "config" : spec.request().database();
    }

    private RawDocument command(
            ShardId shard, ResumeToken after, Optional<StreamPoll.Watcher> watcher, Optional<BsonTimestamp> now) {
        AggregateRequest request = spec.request();
        boolean onCatalog = shard.equals(Shards.CATALOG);
        RawBuilder command = new RawBuilder(512);
        if (onCatalog && routing.collection().isEmpty()) {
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
        List<RawDocument> stages = onCatalog ? PlacementEvent.stages(routing.collection()) : spec.shardStages();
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
        now.ifPresent(time -> command.openDocument("readConcern")
                .put("level", "majority")
                .put("afterClusterTime", time)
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
