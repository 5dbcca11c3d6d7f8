package io.ostraka.router.watch;

import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Signal;
import io.ostraka.router.remote.Shards;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The feeds of one stream: one of the config servers, and one of each shard that can have its events. Not thread-safe.
 *
 * <p>The config servers record each change of ownership before the new owner writes. The stream passes those events to
 * {@link #apply} in their place in the merge, which only adds shards: a migration's recipient, or all of them when in doubt. The
 * set then fetches a current {@link StreamTarget}, and {@linkplain #narrow narrows} to it when the merge reaches its time.
 */
@NullMarked
final class FeedSet {
    private static final Logger LOG = LoggerFactory.getLogger(FeedSet.class);

    /** Limits the requests for a target while a DDL operation runs, and the time that each can add to a reply. */
    private static final long TARGET_RETRY_MILLIS = 1_000;

    private final FeedFactory factory;
    private final StreamRouting routing;
    private final ResumeToken start;
    private final Clock clock;
    private final Map<ShardId, ShardFeed> feeds = new TreeMap<>();

    private boolean readsAll;
    private Optional<Generation> generation = Optional.empty();
    private Optional<StreamTarget> nextTarget = Optional.empty();

    /** When to ask for a target. Empty if the feeds are those of the latest one. */
    private Optional<Deadline> targetDue = Optional.empty();

    /** The addition of the first shard, if the stream has been reading that shard since an earlier time. */
    private Optional<PlacementEvent.ShardAdded> firstShard = Optional.empty();

    private long lastEventTime;

    private FeedSet(FeedFactory factory, StreamRouting routing, ResumeToken start, Clock clock) {
        this.factory = factory;
        this.routing = routing;
        this.start = start;
        this.clock = clock;
    }

    /**
     * Opens the feeds of a stream.
     *
     * @param target the stream's target, whose time can be before or after the start
     * @param now the start time if the client gave none
     * @param firstShard the oldest shard, if it was added after the start
     */
    static FeedSet open(
            FeedFactory factory,
            StreamRouting routing,
            Optional<StreamTarget> target,
            ResumeToken start,
            Optional<BsonTimestamp> now,
            Optional<PlacementEvent.ShardAdded> firstShard,
            Operation operation) {
        FeedSet set = new FeedSet(factory, routing, start, operation.deadline().clock());
        try {
            firstShard.ifPresentOrElse(set::openBeforeCluster, () -> set.openFeeds(target, now, operation));
            return set;
        } catch (RuntimeException failed) {
            set.close();
            throw failed;
        }
    }

    /**
     * Starts in the history that the first shard had as a replica set. If an even older shard existed, the catalog has its
     * removal, because a cluster cannot remove its last shard.
     */
    private void openBeforeCluster(PlacementEvent.ShardAdded first) {
        ResumeToken added = ResumeToken.highWater(first.topologyTime() - 1);
        ShardFeed catalog =
                factory.open(Set.of(Shards.CATALOG), added, Optional.empty()).getFirst();
        feeds.put(Shards.CATALOG, catalog);
        checkNoShardWasRemoved(catalog);
        firstShard = Optional.of(first);
        readsAll = true;
        scheduleTarget();
        factory.open(Set.of(first.shard()), first.topologyTime(), start, Optional.empty())
                .forEach(feed -> feeds.put(feed.shard(), feed));
    }

    private void openFeeds(Optional<StreamTarget> target, Optional<BsonTimestamp> now, Operation operation) {
        // This feed comes first, so that it has each shard that is added after the list is read.
        ResumeToken from = target.filter(known -> Long.compareUnsigned(known.time(), start.time()) < 0)
                .map(known -> ResumeToken.highWater(known.time()))
                .orElse(start);
        ShardFeed catalog = factory.open(Set.of(Shards.CATALOG), from, now).getFirst();
        feeds.put(Shards.CATALOG, catalog);
        Optional<Set<ShardId>> shards =
                target.flatMap(known -> eventsThrough(known.time(), catalog).flatMap(known::shardsBefore));
        readsAll = shards.isEmpty();
        if (readsAll) {
            checkNoShardWasRemoved(catalog);
            scheduleTarget();
        } else {
            generation = target.flatMap(StreamTarget::generation);
            nextTarget = target.filter(known -> !known.shards().equals(shards.get()));
        }
        factory.open(shards.orElseGet(() -> routing.shardsAt(start.time(), operation)), start, now)
                .forEach(feed -> feeds.put(feed.shard(), feed));
    }

    /** Fails before the stream returns events among which those of a removed shard are missing. */
    private void checkNoShardWasRemoved(ShardFeed catalog) {
        Set<ShardId> addedLater = new HashSet<>();
        List<RawDocument> events = catalog.buffered();
        ResumeToken end = catalog.batchEnd();
        checkRemovals(events, addedLater);
        // A batch that is not full ends at the present.
        while (events.size() >= ShardFeed.BATCH_SIZE) {
            ShardFeed page =
                    factory.open(Set.of(Shards.CATALOG), end, Optional.empty()).getFirst();
            events = page.buffered();
            end = page.batchEnd();
            page.close();
            checkRemovals(events, addedLater);
        }
    }

    private void checkRemovals(List<RawDocument> events, Set<ShardId> addedLater) {
        for (RawDocument event : events) {
            switch (PlacementEvent.parse(event, routing.collection()).orElse(null)) {
                case PlacementEvent.ShardAdded added -> addedLater.add(added.shard());
                case PlacementEvent.ShardRemoved(ShardId shard) -> {
                    if (!addedLater.contains(shard)
                            && ResumeToken.ofEvent(event).compareTo(start) > 0) {
                        throw ResumableErrors.historyLost(shard);
                    }
                }
                case null, default -> {}
            }
        }
    }

    /** Returns the catalog's events through a time, or empty if its first batch ends earlier. */
    private Optional<List<PlacementEvent>> eventsThrough(long time, ShardFeed catalog) {
        ResumeToken end = ResumeToken.highWater(time);
        if (catalog.batchEnd().compareTo(end) < 0) {
            return Optional.empty();
        }
        return Optional.of(catalog.buffered().stream()
                .takeWhile(event -> ResumeToken.ofEvent(event).compareTo(end) < 0)
                .flatMap(event -> PlacementEvent.parse(event, routing.collection()).stream())
                .toList());
    }

    Collection<ShardFeed> all() {
        return feeds.values();
    }

    Signal changed() {
        return factory.changed();
    }

    /** Whether the shards are polled for all streams together. Otherwise a stream must repeat its requests for progress. */
    boolean isPolled() {
        return routing.isEnabled();
    }

    /** Handles an event of the config servers. The merge has taken everything that precedes it. */
    void apply(RawDocument event, Operation operation) {
        lastEventTime = ResumeToken.ofEvent(event).time();
        PlacementEvent.parse(event, routing.collection()).ifPresent(parsed -> apply(parsed, lastEventTime, operation));
    }

    private void apply(PlacementEvent event, long time, Operation operation) {
        switch (event) {
            case PlacementEvent.ShardAdded(ShardId shard, long topologyTime) -> {
                // A feed exists already if the same write has added the stream's database.
                if (!firstShard.equals(Optional.of(event)) && (remove(shard) || readsAll)) {
                    add(shard, topologyTime, time - 1);
                }
            }
            case PlacementEvent.ShardRemoved(ShardId shard) -> {
                if (!remove(shard) && readsAll && Long.compareUnsigned(time, start.time()) >= 0) {
                    throw ResumableErrors.historyLost(shard);
                }
            }
            case PlacementEvent.Migrated(ShardId from, ShardId to) -> {
                if (!readsAll && feeds.containsKey(from)) {
                    addOwner(to, time);
                }
            }
            case PlacementEvent.PrimaryShardSet(ShardId shard) -> {
                if (!readsAll && generation.isEmpty()) {
                    addOwner(shard, time);
                }
            }
            case PlacementEvent.CollectionWritten(Generation written) -> {
                if (!generation.equals(Optional.of(written))) {
                    readAll(time, operation);
                }
            }
            case PlacementEvent.Ddl _ -> readAll(time, operation);
            case PlacementEvent.OtherRename _ -> {}
        }
    }

    private void addOwner(ShardId shard, long time) {
        add(shard, time, time);
        if (nextTarget.isEmpty()) {
            scheduleTarget();
        }
    }

    private void readAll(long time, Operation operation) {
        if (!readsAll) {
            routing.shardsAt(time, operation).forEach(shard -> add(shard, time, time));
            readsAll = true;
            // A target must be newer than the list, so that the stream meets the removal of each shard that the list
            // lacks.
            nextTarget = Optional.empty();
            scheduleTarget();
        }
    }

    /** Reads the shard that had this name at {@code addedBy} after a time, unless it is being read. */
    private void add(ShardId shard, long addedBy, long after) {
        feeds.computeIfAbsent(
                shard,
                _ -> factory.create(shard, addedBy, Collections.max(List.of(start, ResumeToken.highWater(after)))));
    }

    private boolean remove(ShardId shard) {
        ShardFeed removed = feeds.remove(shard);
        if (removed != null) {
            removed.close();
        }
        return removed != null;
    }

    private void scheduleTarget() {
        targetDue = routing.collection().map(_ -> new Deadline(clock, clock.nanos()));
    }

    /** Fetches a target if the set may have too many feeds. A failure only delays the narrowing. */
    void updateTarget(Operation operation) {
        if (targetDue.filter(Deadline::hasPassed).isEmpty()) {
            return;
        }
        Deadline retry = Deadline.in(clock, TARGET_RETRY_MILLIS);
        try {
            nextTarget = routing.target(operation.task(operation.command(), retry))
                    .filter(target -> Long.compareUnsigned(target.time(), lastEventTime) >= 0);
        } catch (CommandException error) {
            operation.checkAlive();
            LOG.debug("A change stream keeps its shards for now", error);
        }
        targetDue = nextTarget.isPresent() ? Optional.empty() : Optional.of(retry);
    }

    /** Returns the position in the merge at which {@link #narrow} is due. */
    Optional<ResumeToken> narrowingPoint() {
        return nextTarget.map(target -> ResumeToken.highWater(target.time()));
    }

    /** Keeps only the feeds of the target. The merge has taken everything up to its time, and nothing later from the catalog. */
    void narrow() {
        StreamTarget target = nextTarget.orElseThrow();
        for (ShardId shard : List.copyOf(feeds.keySet())) {
            if (!shard.equals(Shards.CATALOG) && !target.shards().contains(shard)) {
                var _ = remove(shard);
            }
        }
        target.shards().forEach(shard -> add(shard, target.time(), target.time()));
        readsAll = false;
        generation = target.generation();
        nextTarget = Optional.empty();
    }

    void close() {
        feeds.values().forEach(ShardFeed::close);
    }
}
