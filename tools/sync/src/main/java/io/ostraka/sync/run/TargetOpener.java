package io.ostraka.sync.run;

import com.mongodb.MongoException;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.Workers;
import io.ostraka.sync.state.Lease;
import io.ostraka.sync.state.Limit;
import io.ostraka.sync.state.Phase;
import io.ostraka.sync.state.StateStore;
import java.util.List;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The steps of an abort, and of a cutover after its decision. They need only the target, and no rejected command stops them. Idempotent. */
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
        // The sync's last write is no later than the decision, and the application's first is later.
        BsonTimestamp start = new BsonTimestamp(
                workers.retry(store::requireJob).reverseStart().getValue() + 1);
        output.result("Start change streams on the target with startAtOperationTime: Timestamp({t: "
                + Integer.toUnsignedString(start.getTime()) + ", i: " + Integer.toUnsignedString(start.getInc())
                + "})");
    }

    /** Restores the limits of an aborted sync's copies, as the source last had them. */
    void restoreSuspendedLimits() {
        List<Definition> copied = workers.retry(() -> new StateStore(target)
                .suspended().values().stream()
                        .filter(each -> Catalog.find(target, each.namespace()).isPresent())
                        .toList());
        SchemaWriter schema = new SchemaWriter(target, lease::check);
        // The TTL indexes of a time series were dropped, not changed.
        workers.forEach(
                copied.stream().filter(Definition::isTimeSeries).toList(),
                each -> workers.retryStep(() -> Failures.rejection(() -> schema.alter(schema.compare(each)))
                        .ifPresent(reason -> output.warn(
                                "warning: " + each.namespace() + " lacks a TTL on the target: " + reason))));
        workers.forEach(
                workers.retry(() -> Limit.missing(target, workers, copied)),
                limit -> workers.retryStep(() -> restore(limit)));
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
