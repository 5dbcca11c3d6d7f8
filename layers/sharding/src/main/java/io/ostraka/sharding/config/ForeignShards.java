package io.ostraka.sharding.config;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.MembershipRequests.CheckClusterRequest;
import io.ostraka.sharding.protocol.TenantRules;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices shards of another cluster that use these config servers. If these have no shards of their own, they were emptied, and
 * would otherwise report every database as missing. Thread-safe.
 */
@NullMarked
final class ForeignShards {
    /** Covers several of a shard's checks. */
    private static final long MEMORY_MILLIS = 35_000;

    private static final long FIRST_CHECK_MILLIS = 2 * CheckClusterRequest.INTERVAL.toMillis();
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final ConfigServices services;
    private final Deadline firstCheckDue;
    private volatile @Nullable Deadline seenUntil;

    ForeignShards(ConfigServices services) {
        this.services = services;
        firstCheckDue = Deadline.in(services.clock(), FIRST_CHECK_MILLIS);
    }

    Command<?> command(Supplier<ObjectId> clusterId, Supplier<Optional<BsonDocument>> tenantVersions) {
        return CommandSpec.internal(
                        CheckClusterRequest.NAME, CommandRequirements.Kind.CONTROL, CheckClusterRequest::parse)
                .handle((request, _) -> {
                    if (!request.clusterId().equals(clusterId.get())) {
                        seenUntil = Deadline.in(services.clock(), MEMORY_MILLIS);
                    }
                    BsonDocument reply = new BsonDocument("clusterId", new BsonObjectId(clusterId.get()))
                            .append(
                                    ClusterParameters.SNAPSHOT_HISTORY,
                                    services.settings().snapshotHistory())
                            .append(
                                    ClusterParameters.DELETED_DATA_RETENTION,
                                    services.settings().deletedDataRetention())
                            .append(
                                    ClusterParameters.DIRECT_SHARD_ACCESS,
                                    ClusterParameters.directShardAccess(
                                            services.settings().rejectsDirectAccess()));
                    tenantVersions.get().ifPresent(versions -> reply.append(TenantRules.VERSIONS, versions));
                    return reply;
                });
    }

    /** Returns the problem, if these config servers seem to have been emptied. */
    Optional<String> problem() {
        Deadline until = seenUntil;
        return until != null
                        && !until.hasPassed()
                        && services.catalog().shards().isEmpty()
                ? Optional.of(
                        "The config servers are empty, but shards of an existing cluster use them. Start them on their original data, or restore a backup. See docs/runbooks/rejoin.md.")
                : Optional.empty();
    }

    /** Checks before a database is looked up. The config servers themselves have {@code admin} and {@code config}. */
    void checkLookup(String database, Operation operation) {
        if (database.equals("admin") || database.equals("config")) {
            checkNotEmptied();
        } else {
            awaitNotEmptied(operation);
        }
    }

    /** Like {@link #checkNotEmptied}, but a new primary without shards first leaves any shards time to report in. */
    void awaitNotEmptied(Operation operation) {
        while (!firstCheckDue.hasPassed()
                && seenUntil == null
                && services.catalog().shards().isEmpty()) {
            operation.sleep(POLL_INTERVAL);
        }
        checkNotEmptied();
    }

    /** Throws ShardingStateNotInitialized if there is a {@link #problem}. */
    void checkNotEmptied() {
        problem().ifPresent(reason -> {
            throw ErrorCode.SHARDING_STATE_NOT_INITIALIZED.because("%s", reason);
        });
    }
}
