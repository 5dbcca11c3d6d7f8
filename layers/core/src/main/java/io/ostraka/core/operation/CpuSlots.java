package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets a limited number of CPU-bound threads run at once, in the order of a {@link TurnQueue}. A slot is a lease: it passes on
 * when its holder blocks or overruns, so a holder that never releases it delays others only briefly. Thread-safe.
 */
@NullMarked
final class CpuSlots {
    private static final long POLL_NANOS = 2_000_000;

    /** A virtual thread that overruns still holds its carrier, so its lease is long. */
    private static final long VIRTUAL_LEASE_NANOS = 10_000_000_000L;

    /** A platform thread looks runnable while it waits for a socket or the disk, so its lease is short. */
    private static final long PLATFORM_LEASE_NANOS = 4 * TurnQueue.TURN_NANOS;

    private static final class Lease extends TurnQueue.Turn {
        final Thread thread = Thread.currentThread();
        CompletableFuture<Void> woken = new CompletableFuture<>();

        /** When the thread noticed that it has the slot. */
        OptionalLong startNanos = OptionalLong.empty();

        Lease(TurnQueue.Job job, Deadline deadline, boolean holdsLocks) {
            super(job, deadline, holdsLocks);
        }

        boolean hasEnded(long now) {
            return startNanos.isPresent()
                    && (thread.getState() != Thread.State.RUNNABLE
                            || now - startNanos.getAsLong()
                                    > (thread.isVirtual() ? VIRTUAL_LEASE_NANOS : PLATFORM_LEASE_NANOS));
        }
    }

    private final int count;
    private final long gapNanos;
    private final Clock clock;
    private final TurnQueue queue = new TurnQueue();
    private final SequencedSet<Lease> waiting = new LinkedHashSet<>();
    private final List<Lease> holders = new ArrayList<>();

    /** The one waiter that polls for leases that have ended. */
    private @Nullable Lease poller;

    /** A slot stays idle for {@code gapNanos} before each turn. */
    CpuSlots(int count, long gapNanos, Clock clock) {
        this.count = count;
        this.gapNanos = gapNanos;
        this.clock = clock;
    }

    /** Passes the caller's slot on and waits for its next turn. A kill, the deadline or an interrupt ends the wait without one. */
    void awaitTurn(TurnQueue.Job job, Deadline deadline, boolean holdsLocks, KillSignal kill) {
        Lease lease = new Lease(job, deadline, holdsLocks);
        enqueue(lease);
        try {
            for (long nanos = poll(lease); nanos > 0 && kill.reason() == null; nanos = poll(lease)) {
                kill.await(lease.woken, clock, nanos);
            }
            if (gapNanos > 0) {
                clock.pause(gapNanos);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            stopWaiting(lease);
        }
    }

    private synchronized void enqueue(Lease lease) {
        holders.removeIf(held -> held.thread.equals(lease.thread));
        waiting.add(lease);
        queue.add(lease, clock.nanos());
    }

    /** Returns how long to wait, or 0 if the lease has a slot or its deadline has passed. */
    private synchronized long poll(Lease lease) {
        grant();
        if (!waiting.contains(lease)) {
            return 0;
        }
        if (poller == null) {
            poller = lease;
        }
        if (lease.woken.isDone()) {
            lease.woken = new CompletableFuture<>();
        }
        return Math.min(lease.deadline.nanosLeft(), lease.equals(poller) ? POLL_NANOS : Long.MAX_VALUE);
    }

    private synchronized void stopWaiting(Lease lease) {
        lease.startNanos = OptionalLong.of(clock.nanos());
        if (waiting.remove(lease)) {
            queue.remove(lease);
        }
        if (lease.equals(poller)) {
            poller = null;
        }
        if (poller == null && !waiting.isEmpty()) {
            poller = waiting.getLast();
            poller.woken.complete(null);
        }
    }

    private void grant() {
        long now = clock.nanos();
        holders.removeIf(held -> held.hasEnded(now));
        while (holders.size() < count && !queue.isEmpty()) {
            Lease next = (Lease) queue.next(now);
            waiting.remove(next);
            holders.add(next);
            next.woken.complete(null);
        }
    }

    /** Releases the caller's slot, if it has one. */
    synchronized void release() {
        if (holders.removeIf(held -> held.thread.equals(Thread.currentThread()))) {
            grant();
        }
    }

    synchronized void ended(TurnQueue.Job job, boolean abandoned) {
        queue.ended(job, abandoned, clock.nanos());
        release();
    }

    synchronized boolean isOverloaded(Workload workload) {
        return queue.isOverloaded(workload, clock.nanos());
    }
}
