package io.ostraka.router.command;

import io.ostraka.command.request.cluster.CatalogRequests.LeaseTemporaryRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.router.gather.ClusterServices;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renews the lease of a temporary {@code $out} collection, so that the config servers drop it if this router stops. */
@NullMarked
final class TemporaryCollectionLease {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryCollectionLease.class);

    /** Short pipelines take no lease. */
    private static final long FIRST_DELAY_NANOS = 200_000_000;

    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private final ClusterServices services;
    private final Namespace temporary;
    private final Operation operation;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    TemporaryCollectionLease(ClusterServices services, Namespace temporary) {
        this.services = services;
        this.temporary = temporary;
        operation = Operation.ofProcess("aggregate", "admin", Deadline.never(services.clock()));
    }

    /** Runs the work that creates the collection and renames or drops it. */
    void hold(Runnable work) {
        services.threads().aside("renewing the lease of " + temporary, () -> {
            for (long delay = FIRST_DELAY_NANOS; !operation.waitFor(ended, delay); delay = INTERVAL_NANOS) {
                renew();
            }
            if (!ended.join()) {
                renew(); // The drop may have failed too.
            }
        });
        try {
            work.run();
            ended.complete(true);
        } finally {
            ended.complete(false);
        }
    }

    private void renew() {
        try {
            services.config()
                    .ask(
                            new LeaseTemporaryRequest(temporary, LeaseTemporaryRequest.DEFAULT_SECONDS).toBson(),
                            operation);
        } catch (CommandException e) {
            LOG.debug("Cannot renew the lease of {}: {}", temporary, e.getMessage());
        }
    }
}
