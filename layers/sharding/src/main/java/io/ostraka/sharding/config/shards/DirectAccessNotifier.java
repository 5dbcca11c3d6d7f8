package io.ostraka.sharding.config.shards;

import io.ostraka.command.request.cluster.SyncDirectAccessRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a shard that was just added or removed start or stop rejecting direct clients before its next cluster check. */
@NullMarked
record DirectAccessNotifier(ConfigServices services) {
    private static final Logger LOG = LoggerFactory.getLogger(DirectAccessNotifier.class);

    /** Waits for the members that reply in time. The change is already committed, so nothing here fails. */
    void notifyMembers(ShardRow shard, Operation operation) {
        if (shard.id().equals(ShardId.CONFIG) || !services.settings().rejectsDirectAccess()) {
            return;
        }
        Deadline deadline = operation.deadline().atMost(SyncDirectAccessRequest.TIMEOUT_MILLIS);
        List<CompletableFuture<Void>> calls = shard.hosts().stream()
                .map(host -> Async.run("direct-access-sync", () -> notifyMember(host, deadline)))
                .toList();
        calls.forEach(CompletableFuture::join);
    }

    private void notifyMember(String host, Deadline deadline) {
        try {
            var _ = services.direct().call(host, "admin", new SyncDirectAccessRequest().toBson(), deadline);
        } catch (CommandException e) {
            LOG.debug("Member {} has not confirmed directShardAccess", host, e);
        }
    }
}
