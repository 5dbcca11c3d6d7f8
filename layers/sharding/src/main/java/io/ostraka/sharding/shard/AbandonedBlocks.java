package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.view.Views;
import io.ostraka.sharding.loop.Loop;
import io.ostraka.sharding.protocol.MembershipRequests.IsChangingRequest;
import io.ostraka.sharding.protocol.Replies.IsChangingReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets writers go on whom nobody else will. A config server that leads no more may have asked for a collection to be blocked, or
 * for a name to be reserved, and the request may come when the change has ended and its release is past. The config servers
 * are asked whether any change of the collection is not over; if none is, the shard does as a release would have done.
 */
public final class AbandonedBlocks implements AutoCloseable {
    /** A block that two looks have seen is asked about: most changes have ended by then. */
    private static final Duration PAUSES = Duration.ofSeconds(4);

    private static final long CALL_MILLIS = 30_000;
    private static final Logger LOG = LoggerFactory.getLogger(AbandonedBlocks.class);

    private final Views views;
    private final ConfigLink config;
    private final PlacementRefresher refresher;
    private final CollectionPreparation preparation;
    private final Clock clock;
    private final Loop loop;
    /** Blocked when it was looked last. */
    private Set<UUID> seen = Set.of();

    public AbandonedBlocks(
            Views views,
            ConfigLink config,
            PlacementRefresher refresher,
            CollectionPreparation preparation,
            Clock clock) {
        this.views = views;
        this.config = config;
        this.refresher = refresher;
        this.preparation = preparation;
        this.clock = clock;
        loop = new Loop(clock);
    }

    /** Begins to look, on the primary. */
    public void start() {
        loop.start("abandoned blocks", PAUSES, this::look);
    }

    private void look() {
        List<CollectionEntry> blocked = views.catalog().all(CollectionTrait.PREPARED);
        Set<UUID> before = seen;
        seen = blocked.stream().map(CollectionEntry::uuid).collect(Collectors.toSet());
        for (CollectionEntry entry : blocked) {
            if (before.contains(entry.uuid())) {
                endUnlessWanted(entry);
            }
        }
    }

    private void endUnlessWanted(CollectionEntry entry) {
        Namespace namespace = entry.namespace();
        // Before the question: whoever begins a change after the answer asks for the block anew.
        Optional<Long> request = preparation.latest(namespace);
        BsonDocument reply = config.call(new IsChangingRequest(namespace).toBson(), Deadline.in(clock, CALL_MILLIS));
        if (IsChangingReply.parse(reply).changing()) {
            return;
        }
        LogEvent.log(
                LOG.atInfo(),
                20_000_058,
                "Releasing the write block on {namespace}: its DDL operation has finished",
                namespace);
        Operation operation = Operation.ofProcess("releaseCollection", "admin", Deadline.in(clock, CALL_MILLIS));
        if (CollectionPreparation.isReserved(entry.ownership().orElseThrow())) {
            preparation.release(namespace, entry.uuid(), operation);
            return;
        }
        KnownPlacement unused = refresher.refreshAndRelease(
                namespace,
                () -> {
                    if (!preparation.latest(namespace).equals(request)) {
                        throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "Writes to '%s' were blocked again by a newer DDL operation", namespace);
                    }
                },
                operation);
    }

    @Override
    public void close() {
        loop.close();
    }
}
