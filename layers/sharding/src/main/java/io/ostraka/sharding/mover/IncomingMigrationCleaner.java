package io.ostraka.sharding.mover;

import io.ostraka.core.log.LogEvent;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.MigrationReplies.DecisionReply;
import io.ostraka.sharding.protocol.MigrationRequests.SettleMoveRequest;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.StateCollection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes incoming migrations that are no longer running. A donor's request can arrive after its migration has ended, and the
 * recipient then gets no outcome. The config servers supply it, and record an abort if there was none.
 */
@NullMarked
final class IncomingMigrationCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingMigrationCleaner.class);

    private final CopyJobs jobs;
    private final CopyPeers peers;
    private final Snapshots snapshots;
    private final Predicate<UUID> isRunning;
    private final BiConsumer<UUID, MovePlan.Decision> end;

    /** When each migration was first found not running. */
    private final Map<UUID, Long> idleSince = new HashMap<>();

    /** {@code end} applies the outcome of a migration. */
    IncomingMigrationCleaner(
            CopyJobs jobs,
            CopyPeers peers,
            Snapshots snapshots,
            Predicate<UUID> isRunning,
            BiConsumer<UUID, MovePlan.Decision> end) {
        this.jobs = jobs;
        this.peers = peers;
        this.snapshots = snapshots;
        this.isRunning = isRunning;
        this.end = end;
    }

    void check() {
        Set<UUID> stored = StateCollection.MIGRATION_RECIPIENTS.all(snapshots).stream()
                .map(MigrationRecipientDocument::id)
                .collect(Collectors.toSet());
        long now = jobs.clock().nanos();
        idleSince.keySet().retainAll(stored);
        for (UUID plan : stored) {
            if (isRunning.test(plan)) {
                idleSince.remove(plan);
            } else if (now - idleSince.computeIfAbsent(plan, _ -> now)
                    > jobs.limits().abandonedMillis() * 1_000_000) {
                BsonDocument reply = peers.callConfig(new SettleMoveRequest(
                                plan,
                                "the recipient lost contact with the donor. Check that it can reach the donor's members.")
                        .toBson());
                MovePlan.Decision decision = DecisionReply.parse(reply).decision();
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_054,
                        "Cleaning up abandoned incoming migration {operationId} with outcome {decision}",
                        plan,
                        decision);
                end.accept(plan, decision);
            }
        }
    }
}
