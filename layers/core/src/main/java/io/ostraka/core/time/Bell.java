package io.ostraka.core.time;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** Tells whoever waits that something has changed. Safe for many threads. */
public final class Bell {
    private final AtomicReference<CompletableFuture<Void>> next = new AtomicReference<>(new CompletableFuture<>());

    /** Completed with the next ring after this call. Ask first, then look, then wait. The caller must not complete it. */
    public CompletableFuture<Void> next() {
        return next.get();
    }

    /** Called after each change. */
    public void ring() {
        boolean unused = next.getAndSet(new CompletableFuture<>()).complete(null);
    }

    /**
     * Waits until something holds, which is looked at after each ring, at most so long.
     *
     * @return whether it holds
     */
    public boolean await(BooleanSupplier holds, Clock clock, long nanosAtMost) throws InterruptedException {
        long began = clock.nanos();
        while (true) {
            CompletableFuture<Void> ring = next.get();
            if (holds.getAsBoolean()) {
                return true;
            }
            long left = nanosAtMost - (clock.nanos() - began);
            if (left <= 0) {
                return false;
            }
            RunPermits.beginWait();
            try {
                boolean unused = clock.await(ring, left);
            } finally {
                RunPermits.endWait();
            }
        }
    }
}
