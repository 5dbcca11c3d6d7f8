package io.ostraka.node.write;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.Leadership;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Assigns clock readings to proposals and tracks them until they are applied. A proposal's cluster time is at least its
 * reading, so the oldest pending reading bounds the times that can still change. Thread-safe.
 */
@NullMarked
final class PendingProposals {
    /** A proposal whose outcome is unknown. */
    record Pending(Leadership leadership, long reading, CompletableFuture<Boolean> ended) {}

    private final HybridClock clock;
    private final Deque<Pending> pending = new ArrayDeque<>();

    PendingProposals(HybridClock clock) {
        this.clock = clock;
    }

    synchronized Pending add(Leadership leadership) {
        removeEnded();
        Pending added = new Pending(leadership, clock.reading().getValue(), new CompletableFuture<>());
        pending.addLast(added);
        return added;
    }

    /** See {@link WriteUnits#closeTime}. */
    long closeTime(long least, Leadership leadership, Operation operation) {
        clock.heard(new BsonTimestamp(least), true);
        while (true) {
            Pending oldest;
            long closed;
            synchronized (this) {
                long now = clock.reading().getValue();
                clock.heard(new BsonTimestamp(now + 1), true);
                removeEnded();
                oldest = pending.peekFirst();
                closed = oldest == null ? now : oldest.reading() - 1;
            }
            if (leadership.isOver()) {
                throw ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                        "The primary stepped down while opening a snapshot. Retry the operation.");
            }
            if (oldest == null || Long.compareUnsigned(closed, least) >= 0) {
                return closed;
            }
            var _ = operation.waitFor(oldest.ended(), TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    private void removeEnded() {
        while (!pending.isEmpty()
                && (pending.getFirst().ended().isDone()
                        || pending.getFirst().leadership().isOver())) {
            pending.removeFirst();
        }
    }
}
