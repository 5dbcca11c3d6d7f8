package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes shards reload the chunk size and the autosplit setting, which they receive only with a routing table. */
@NullMarked
public final class SplitSettingsPublisher {
    private static final Logger LOG = LoggerFactory.getLogger(SplitSettingsPublisher.class);
    public static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final long REQUEST_TIMEOUT_MILLIS = 5_000;

    private record Settings(long chunkBytes, boolean autosplit) {}

    private final ConfigServices services;

    private final Set<ShardId> outdated = new TreeSet<>();
    private Settings published;

    public SplitSettingsPublisher(ConfigServices services) {
        this.services = services;

        published = current();
    }

    private Settings current() {
        return new Settings(
                services.settings().chunkBytes(), services.settings().autosplit());
    }

    public void round(Operation operation) {
        Settings current = current();
        if (!current.equals(published)) {
            services.catalog().shards().forEach(shard -> outdated.add(shard.id()));
            published = current;
        }
        outdated.removeIf(shard -> refresh(shard, operation));
    }

    private boolean refresh(ShardId shard, Operation operation) {
        try {
            for (CollectionRow row : services.catalog().collections(Optional.empty())) {
                operation.checkAlive();
                if (services.catalog()
                        .table(row.namespace())
                        .filter(table -> table.shards().contains(shard))
                        .isPresent()) {
                    var _ = services.shards()
                            .call(
                                    shard,
                                    new RefreshPlacementRequest(row.namespace(), false).toBson(),
                                    Deadline.in(services.clock(), REQUEST_TIMEOUT_MILLIS));
                }
            }
            return true;
        } catch (CommandException e) {
            LOG.debug("The split settings will be sent to {} again", shard, e);
            return false;
        }
    }
}
