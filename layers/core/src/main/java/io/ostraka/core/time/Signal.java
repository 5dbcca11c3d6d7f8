package io.ostraka.core.time;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A condition variable that needs no lock, and whose waits use a {@link Clock}. Thread-safe. */
@NullMarked
public final class Signal {
    private final AtomicReference<CompletableFuture<Void>> next = new AtomicReference<>(new CompletableFuture<>());

    /** Returns a future that the next signal completes. Get it before checking the condition, and do not complete it. */
    public CompletableFuture<Void> next() {
        return Objects.requireNonNull(next.get());
    }

    /** Wakes all waiting threads. Call it after each change. */
    public void signalAll() {
        Objects.requireNonNull(next.getAndSet(new CompletableFuture<>())).complete(null);
    }

    /** Waits for a condition, which is checked after each signal. Returns false if the timeout elapses first. */
    public boolean await(BooleanSupplier holds, Clock clock, long timeoutNanos) throws InterruptedException {
        long began = clock.nanos();
        while (true) {
            CompletableFuture<Void> signaled = next();
            if (holds.getAsBoolean()) {
                return true;
            }
            long left = timeoutNanos - (clock.nanos() - began);
            if (left <= 0) {
                return false;
            }
            RunPermits.beginWait();
            try {
                var _ = clock.await(signaled, left);
            } finally {
                RunPermits.endWait();
            }
        }
    }
}
