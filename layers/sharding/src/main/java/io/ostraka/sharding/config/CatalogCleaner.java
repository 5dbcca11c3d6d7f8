package io.ostraka.sharding.config;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ChunkHistories;
import io.ostraka.sharding.config.services.ConfigServices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.bson.BsonDateTime;
import org.jspecify.annotations.NullMarked;

/** Removes what the {@code config} database no longer needs, whether or not the balancer is on. */
@NullMarked
final class CatalogCleaner implements Task.Step {
    /** A new primary first waits for the pings of the running routers, which come every ten seconds. */
    static final Duration INTERVAL = Duration.ofMinutes(1);

    /** The interval of the steps that scan a large collection. */
    private static final Duration SCAN_INTERVAL = Duration.ofHours(1);

    /** A router that returns after this long registers again with its next ping. */
    private static final Duration ROUTER_EXPIRY = Duration.ofHours(1);

    private static final int BATCH = 500;

    private final ConfigServices services;
    private final ChunkHistories histories;
    private Deadline nextScan;

    CatalogCleaner(ConfigServices services) {
        this.services = services;
        histories = new ChunkHistories(services.catalog());
        nextScan = new Deadline(services.clock(), services.clock().nanos());
    }

    @Override
    public Trigger run(Operation operation) {
        removeSilentRouters(operation);
        if (nextScan.hasPassed()) {
            nextScan = Deadline.in(services.clock(), SCAN_INTERVAL.toMillis());
            services.catalog()
                    .history()
                    .trim(services.clock().wallMillis(), services.catalog().shards(), operation);
            histories.shorten(operation);
        }
        return Trigger.poll(INTERVAL);
    }

    private void removeSilentRouters(Operation operation) {
        long cutoff = services.clock().wallMillis() - ROUTER_EXPIRY.toMillis();
        List<CatalogStore.Change> deletions = new ArrayList<>();
        services.store().scan(RoutingCommands.ROUTERS, router -> {
            operation.checkAlive();
            if (router.get("ping") instanceof BsonDateTime ping && ping.getValue() < cutoff) {
                deletions.add(new CatalogStore.Change.Delete(
                        RoutingCommands.ROUTERS, Objects.requireNonNull(router.get("_id"))));
            }
            if (deletions.size() == BATCH) {
                services.store().commit(List.copyOf(deletions));
                deletions.clear();
            }
        });
        if (!deletions.isEmpty()) {
            services.store().commit(deletions);
        }
    }
}
