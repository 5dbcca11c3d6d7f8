package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets a limited number of CPU-bound threads run at once, in turns; see decision 47. A slot is a lease: it passes on
 * when its holder blocks or overruns, so a holder that never releases it delays others only briefly. Thread-safe.
 */
@NullMarked
final class CpuSlots {
    private static final long POLL_NANOS = 2_000_000;

    private record Lease(Thread holder, long startNanos) {}

    private final AtomicReferenceArray<@Nullable Lease> leases;
    private final long leaseNanos;
    private final Clock clock;

    /** Orders the waiters. Only the first one, which holds this lock, looks for a slot. */
    private final ReentrantLock queue = new ReentrantLock(true);

    private volatile @Nullable Thread first;

    CpuSlots(int count, long leaseNanos, Clock clock) {
        leases = new AtomicReferenceArray<>(count);
        this.leaseNanos = leaseNanos;
        this.clock = clock;
    }

    /** Passes the caller's slot on and waits for the next one. With a {@code gapNanos}, the slot first stays idle. */
    void awaitTurn(long gapNanos) {
        release();
        queue.lock();
        try {
            if (gapNanos > 0) {
                clock.pause(gapNanos);
            }
            first = Thread.currentThread();
            while (!tryAcquire() && !Thread.currentThread().isInterrupted()) {
                clock.pause(POLL_NANOS);
            }
        } finally {
            first = null;
            queue.unlock();
        }
    }

    private boolean tryAcquire() {
        long now = clock.nanos();
        for (int i = 0; i < leases.length(); i++) {
            Lease lease = leases.get(i);
            if (lease == null
                    || lease.holder().getState() != Thread.State.RUNNABLE
                    || now - lease.startNanos() > leaseNanos) {
                leases.set(i, new Lease(Thread.currentThread(), now));
                return true;
            }
        }
        return false;
    }

    /** Releases the caller's slot, if it has one. */
    void release() {
        for (int i = 0; i < leases.length(); i++) {
            Lease lease = leases.get(i);
            if (lease != null
                    && lease.holder().equals(Thread.currentThread())
                    && leases.compareAndSet(i, lease, null)) {
                LockSupport.unpark(first);
            }
        }
    }
}
