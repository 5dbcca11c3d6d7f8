package io.ostraka.core.operation;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.RunPermits;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The kill signal shared by an operation and its parts. Waits leave no callbacks on it, so long-lived tasks can use
 * it. Thread-safe.
 */
final class KillSignal {
    private final CompletableFuture<CommandException> killed;
    /** Created lazily, because most reads never wait. */
    private volatile Set<CompletableFuture<Void>> waiting;

    KillSignal(CompletableFuture<CommandException> killed) {
        this.killed = killed;
    }

    /** Kills the operation. The first reason is kept. */
    void kill(CommandException reason) {
        killed.complete(reason);
    }

    Optional<CommandException> reason() {
        return Optional.ofNullable(killed.getNow(null));
    }

    /** Waits until the future completes, the operation is killed or the timeout elapses. */
    void await(CompletableFuture<?> future, Clock clock, long nanosAtMost) throws InterruptedException {
        Set<CompletableFuture<Void>> others = waiting();
        CompletableFuture<Void> woken = new CompletableFuture<>();
        others.add(woken);
        RunPermits.beginWait();
        try {
            // Unlike a callback on the future itself, this one is unlinked when the wait ends.
            var unused = CompletableFuture.anyOf(future, woken).whenComplete((_, _) -> woken.complete(null));
            if (!killed.isDone()) {
                boolean ignored = clock.await(woken, nanosAtMost);
            }
        } finally {
            RunPermits.endWait();
            others.remove(woken);
            woken.complete(null);
        }
    }

    private Set<CompletableFuture<Void>> waiting() {
        Set<CompletableFuture<Void>> known = waiting;
        if (known != null) {
            return known;
        }
        synchronized (this) {
            if (waiting == null) {
                Set<CompletableFuture<Void>> made = ConcurrentHashMap.newKeySet();
                CompletableFuture<Void> unused = killed.thenRun(() -> made.forEach(each -> each.complete(null)));
                waiting = made;
            }
            return waiting;
        }
    }
}
