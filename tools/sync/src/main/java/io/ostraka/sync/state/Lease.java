package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;

import com.mongodb.MongoException;
import com.mongodb.MongoTimeoutException;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sync.client.RequestWatchdog;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.client.Workers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The exclusive right to write to the target. The holder increments a counter, and another process takes over after
 * watching it stand still, so no clocks are compared. Thread-safe.
 */
@NullMarked
public final class Lease implements AutoCloseable {
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration EXPIRY = Duration.ofSeconds(10);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofMinutes(10);

    /** The least time for which the lease stays valid after {@link #check}. */
    public static final Duration MARGIN = EXPIRY.dividedBy(2);

    /** Asks the holder to stop writing and close the lease, because a cutover waits for it. */
    public static final class HandoverException extends SyncException {
        HandoverException() {
            super("A cutover has taken over.");
        }
    }

    private final StateStore store;
    private final Workers workers;
    private final String owner = Ids.system().uuid().toString();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private volatile long renewedNanos = Clock.SYSTEM.nanos() - EXPIRY.toNanos();
    private volatile boolean requested;

    private Lease(StateStore store, Workers workers) {
        this.store = store;
        this.workers = workers;
    }

    /** Takes a free or expired lease, or returns empty if its holder is running. A cutover displaces a plain sync. */
    public static Optional<Lease> acquire(StateStore store, Workers workers, boolean cutover) {
        Lease lease = new Lease(store, workers);
        if (!workers.retry(() -> lease.take(cutover))) {
            return Optional.empty();
        }
        Thread.ofVirtual().name("sync-lease").start(lease::renewUntilClosed);
        return Optional.of(lease);
    }

    /** Whether the holder shows a heartbeat before its lease expires. */
    public static boolean isHeld(StateStore store, Workers workers, Job seen) {
        long start = Clock.SYSTEM.nanos();
        while (!seen.owner().isEmpty() && Clock.SYSTEM.nanos() - start < EXPIRY.toNanos()) {
            workers.pause(POLL_INTERVAL);
            Job now = store.requireJob();
            if (now.heartbeat() != seen.heartbeat()) {
                return !now.owner().isEmpty();
            }
        }
        return false;
    }

    private boolean take(boolean cutover) {
        long start = Clock.SYSTEM.nanos();
        while (Clock.SYSTEM.nanos() - start < HANDOVER_TIMEOUT.toNanos()) {
            Job job = store.requireJob();
            if (job.owner().equals(owner) || !isHeld(store, workers, job)) {
                if (store.updateJob(
                        doc("heartbeat", job.heartbeat()), doc("owner", owner, "successor", "", "cutover", cutover))) {
                    return true;
                }
            } else if (!cutover || flag(job.stored(), "cutover")) {
                return false;
            } else if (job.successor().isEmpty()) {
                store.updateJob(doc("owner", job.owner(), "successor", ""), doc("successor", owner));
            }
        }
        return false;
    }

    public String owner() {
        return owner;
    }

    /** Throws unless the holder may start another write. */
    public void check() {
        workers.checkRunning();
        if (requested) {
            throw new HandoverException();
        }
        if (isExpiring()) {
            renew();
            if (isExpiring()) {
                throw new MongoTimeoutException("The target confirmed the sync's lease too late.");
            }
        }
    }

    private boolean isExpiring() {
        return Clock.SYSTEM.nanos() - renewedNanos > EXPIRY.minus(MARGIN).toNanos();
    }

    /** Stores the position to resume from, and the one that {@link Job#completePosition} returns. */
    public void checkpoint(Position position, Optional<Position> complete) {
        update(doc(
                "token",
                position.token().orElseThrow(),
                "complete",
                complete.<BsonValue>flatMap(Position::token).orElse(BsonNull.VALUE)));
    }

    public void enter(Phase phase) {
        update(doc("phase", phase.name()));
    }

    /** Records the decision to cut over. */
    public void commit(boolean reverse) {
        update(doc(
                "phase",
                Phase.COMMITTED.name(),
                "reverse",
                reverse,
                "decidedAt",
                store.side().now()));
    }

    private void renew() {
        RequestWatchdog.runHarmless(() -> update(doc("owner", owner)));
    }

    private void update(BsonDocument fields) {
        long start = Clock.SYSTEM.nanos();
        if (!store.updateJob(doc("owner", owner), fields)) {
            throw new SyncException("Another process has taken over or aborted this sync.");
        }
        renewedNanos = start;
    }

    private void renewUntilClosed() {
        while (!Workers.await(closed, HEARTBEAT_INTERVAL)) {
            try {
                renew();
                requested = !store.requireJob().successor().isEmpty();
            } catch (RuntimeException e) {
                // The next check renews the lease itself and reports the error.
                renewedNanos = Clock.SYSTEM.nanos() - EXPIRY.toNanos();
            }
        }
    }

    /** Passes the lease to a waiting cutover, or frees it. No write may be running. */
    @Override
    public void close() {
        closed.complete(true);
        try {
            String next = store.job().map(Job::successor).orElse("");
            store.updateJob(doc("owner", owner), doc("owner", next, "successor", "", "cutover", !next.isEmpty()));
        } catch (MongoException _) {
            // The lease expires by itself.
        }
    }
}
