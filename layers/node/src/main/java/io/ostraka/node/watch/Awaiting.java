package io.ostraka.node.watch;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.view.Snapshots;
import java.util.concurrent.CompletableFuture;

/** How a {@code getMore} waits for news: as long as its {@code maxTimeMS} says, a second otherwise. */
public final class Awaiting {
    private static final long WAITS_MILLIS = 1_000;

    /** So long before its time is over a wait ends, so that the answer is not late. */
    private static final long MARGIN_NANOS = 2_000_000;

    private Awaiting() {}

    /** Until when a request waits. */
    public static Deadline until(Operation asked) {
        return asked.deadline().isNever() ? Deadline.in(asked.deadline().clock(), WAITS_MILLIS) : asked.deadline();
    }

    /**
     * Waits until something is applied after a cluster time; false if the time for it is over.
     *
     * @param operation the request, which does not fail by its time
     */
    public static boolean changeAfter(long seen, Snapshots snapshots, Deadline until, Operation operation) {
        long left = until.nanosLeft() - MARGIN_NANOS;
        if (left <= 0) {
            return false;
        }
        CompletableFuture<Void> change = snapshots.progress().reaches(seen + 1);
        try {
            boolean unused = operation.awaitData(() -> operation.waitFor(change, left));
        } finally {
            change.cancel(false);
        }
        return true;
    }
}
