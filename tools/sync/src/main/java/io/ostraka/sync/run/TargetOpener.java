package io.ostraka.sync.run;

import com.mongodb.MongoException;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Limit;
import io.ostraka.sync.state.Phase;
import io.ostraka.sync.state.StateStore;
import org.jspecify.annotations.NullMarked;

/** The steps of a cutover after its decision. They need only the target, and no rejected command stops them. Idempotent. */
@NullMarked
record TargetOpener(Endpoint target, Workers workers, Output output, Lease lease) {
    void open() {
        StateStore store = new StateStore(target);
        Phase phase = workers.retry(store::requireJob).phase();
        if (phase == Phase.COMMITTED) {
            workers.retry(store::limits)
                    .ifPresentOrElse(
                            limits -> workers.forEach(limits, limit -> workers.retryStep(() -> restore(limit))),
                            () -> output.warn(
                                    "warning: Restore the TTL and capped limits on the target with collMod."));
            workers.retryStep(() -> lease.enter(Phase.OPENING));
        }
        if (phase != Phase.DONE) {
            workers.retryStep(() -> {
                lease.check();
                target.blockWrites(false);
            });
            workers.retryStep(() -> lease.enter(Phase.DONE));
        }
    }

    private void restore(Limit limit) {
        lease.check();
        try {
            target.write("collMod", limit.namespace(), limit.change());
        } catch (MongoException e) {
            if (Failures.isTransient(e) && e.getCode() != Failures.NAMESPACE_NOT_FOUND) {
                throw e;
            }
            output.warn("warning: " + limit.namespace() + " lacks a TTL or capped limit on the target, which rejected "
                    + limit + ": " + Failures.describe(e));
        }
    }
}
