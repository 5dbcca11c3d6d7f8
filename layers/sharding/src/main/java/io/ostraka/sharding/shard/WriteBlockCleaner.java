package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.placement.LocalPlacement;
import io.ostraka.sharding.protocol.MembershipRequests.IsChangingRequest;
import io.ostraka.sharding.protocol.Replies.IsChangingReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases write blocks and name reservations whose DDL operation has already finished. A former config server primary's
 * request for one can arrive after the release.
 */
@NullMarked
public final class WriteBlockCleaner {
    /** Only a block that two checks have found is queried, because most DDL operations end sooner. */
    public static final Duration INTERVAL = Duration.ofSeconds(4);

    private static final long TIMEOUT_MILLIS = 30_000;
    private static final Logger LOG = LoggerFactory.getLogger(WriteBlockCleaner.class);

    private final Snapshots snapshots;
    private final ConfigLink config;
    private final PlacementRefresher refresher;
    private final CollectionPreparation preparation;

    /** The collections that were blocked at the previous check. */
    private Set<UUID> seen = Set.of();

    public WriteBlockCleaner(
            Snapshots snapshots, ConfigLink config, PlacementRefresher refresher, CollectionPreparation preparation) {
        this.snapshots = snapshots;
        this.config = config;
        this.refresher = refresher;
        this.preparation = preparation;
    }

    public void check(Operation task) {
        List<CollectionEntry> blocked = snapshots.catalog().all(CollectionTrait.PREPARED);
        Set<UUID> before = seen;
        seen = blocked.stream().map(CollectionEntry::uuid).collect(Collectors.toSet());
        for (CollectionEntry entry : blocked) {
            if (before.contains(entry.uuid())) {
                releaseIfAbandoned(entry, task);
            }
        }
    }

    private boolean isReserved(CollectionEntry entry) {
        try (Snapshot snapshot = snapshots.open()) {
            return LocalPlacement.of(snapshot, entry) instanceof LocalPlacement.Reserved;
        }
    }

    private void releaseIfAbandoned(CollectionEntry entry, Operation task) {
        Namespace namespace = entry.namespace();
        // Read first: a DDL operation that starts after the reply sends a new request.
        Optional<Long> request = preparation.latest(namespace);
        BsonDocument reply = config.call(
                new IsChangingRequest(namespace).toBson(), task.deadline().atMost(TIMEOUT_MILLIS));
        if (IsChangingReply.parse(reply).changing()) {
            return;
        }
        LogEvent.log(
                LOG.atInfo(),
                20_000_058,
                "Releasing the write block on {namespace}: its DDL operation has finished",
                namespace);
        Operation operation = task.task("releaseCollection", task.deadline().atMost(TIMEOUT_MILLIS));
        if (isReserved(entry)) {
            preparation.release(namespace, entry.uuid(), operation);
            return;
        }
        var _ = refresher.refreshAndRelease(
                namespace,
                () -> {
                    if (!preparation.latest(namespace).equals(request)) {
                        throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "Writes to '%s' were blocked again by a newer DDL operation", namespace);
                    }
                },
                operation);
    }
}
