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
        return asked.deadline().isNever() ? defaultDeadline(asked) : asked.deadline();
    }

    static Deadline defaultDeadline(Operation operation) {
        return Deadline.in(operation.deadline().clock(), WAITS_MILLIS);
    }

    /** Waits for a future until shortly before a deadline. Returns false if no time was left. */
    static boolean await(CompletableFuture<Void> news, Deadline until, Operation operation) {
        long left = until.nanosLeft() - MARGIN_NANOS;
        if (left > 0) {
            var _ = operation.awaitData(() -> operation.waitFor(news, left));
        }
        return left > 0;
    }

    /**
     * Waits until something is applied after a cluster time; false if the time for it is over.
     *
     * @param operation the request, which does not fail by its time
     */
    public static boolean changeAfter(long seen, Snapshots snapshots, Deadline until, Operation operation) {
        CompletableFuture<Void> change = snapshots.progress().reaches(seen + 1);
        try {
            return await(change, until, operation);
        } finally {
            change.cancel(false);
        }
    }
}
