package io.ostraka.router.write;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Timeouts;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ConflictQueue;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Paces the attempts of a single-document write that conflicts with concurrent writes. One thread. */
@NullMarked
public final class ConflictBackoff implements AutoCloseable {
    private static final int MAX_PAUSE_MILLIS = 50;

    private final ClusterServices services;
    private ConflictQueue.Key key;
    private final Operation operation;
    private @Nullable Deadline deadline;
    private ConflictQueue.@Nullable Turn turn;
    private int conflicts;

    public ConflictBackoff(ClusterServices services, Namespace namespace, Operation operation) {
        this.services = services;
        key = new ConflictQueue.Key(namespace, 0);
        this.operation = operation;
    }

    /** Queues behind similar writes that have already conflicted, so that a pick does not take their document. */
    public void beforePick(Filter filter) {
        key = new ConflictQueue.Key(
                key.namespace(), FilterBounds.equalities(filter).hashCode());
        if (turn == null && !operation.isInTransaction() && services.conflicts().isContended(key)) {
            turn = services.conflicts().enterUnlessStalled(key, operation).orElse(null);
        }
    }

    /** Waits before the next attempt. Throws WriteConflict after the timeout. */
    public void pause() {
        if (deadline == null) {
            deadline = Deadline.in(operation.deadline().clock(), Timeouts.WRITE_RETRIES.millis());
        }
        if (deadline.hasPassed()) {
            throw ErrorCode.WRITE_CONFLICT.because(
                    "%s failed repeatedly because matching documents were modified concurrently, or because an updateMany or deleteMany kept their shard keys from changing. Retry the operation.",
                    operation.command());
        }
        if (turn == null) {
            turn = services.conflicts().enter(key, operation);
        }
        operation.sleep(Duration.ofNanos(
                (long) (services.ids().fraction() * Math.min(conflicts++, MAX_PAUSE_MILLIS) * 1_000_000)));
    }

    /** Ends a write. The next one starts without a delay. */
    @Override
    public void close() {
        if (turn != null) {
            turn.close();
            turn = null;
        }
        deadline = null;
        conflicts = 0;
    }
}
