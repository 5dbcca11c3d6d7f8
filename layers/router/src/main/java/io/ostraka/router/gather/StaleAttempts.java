package io.ostraka.router.gather;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.routing.Routing;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Limits and paces the attempts of an operation that shards reject as stale. A slow operation can meet any number of migrations, so
 * each new placement restarts the count, for up to {@link Timeouts#WRITE_RETRIES}. Used by the operation's own thread.
 */
@NullMarked
public final class StaleAttempts {
    private final Operation operation;
    private @Nullable Routing rejected;
    private @Nullable Deadline restartsUntil;
    private int count;

    public StaleAttempts(Operation operation) {
        this.operation = operation;
    }

    /** Counts an attempt with this routing. Returns false if it was the last, and otherwise waits until the next may start. */
    public boolean awaitNext(Routing routing) {
        if (restartsUntil == null) {
            restartsUntil = Deadline.in(operation.deadline().clock(), Timeouts.WRITE_RETRIES.millis());
        }
        boolean restarts = rejected == null || (!hasSameVersions(rejected, routing) && !restartsUntil.hasPassed());
        rejected = routing;
        count = restarts ? 1 : count + 1;
        if (count >= StaleRetry.ATTEMPTS) {
            return false;
        }
        StaleRetry.pause(count, operation);
        return true;
    }

    /** Forgets the attempts so far, because a part of the operation has completed. */
    public void reset() {
        rejected = null;
        restartsUntil = null;
    }

    private static boolean hasSameVersions(Routing one, Routing other) {
        return one.database().equals(other.database())
                && one.table().map(RoutingTable::highest).equals(other.table().map(RoutingTable::highest));
    }
}
