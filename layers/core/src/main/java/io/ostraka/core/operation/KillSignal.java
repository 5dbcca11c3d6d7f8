package io.ostraka.core.operation;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.RunPermits;
import io.ostraka.core.time.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The kill signal shared by an operation and its parts. Waits leave no callbacks on it, so long-lived tasks can use
 * it. Thread-safe.
 */
@NullMarked
final class KillSignal implements BiConsumer<CommandException, Throwable> {
    private final CompletableFuture<CommandException> killed;

    /** The futures that a kill completes. Null until the first is added, because most reads never wait. */
    private @Nullable List<CompletableFuture<CommandException>> listeners;

    KillSignal(CompletableFuture<CommandException> killed) {
        this.killed = killed;
    }

    /** Kills the operation. The first reason is kept. */
    void kill(CommandException reason) {
        killed.complete(reason);
    }

    /** Returns null unless the operation was killed. */
    @Nullable
    CommandException reason() {
        return killed.isDone() ? killed.join() : null;
    }

    /** Waits until the future completes, the operation is killed or the timeout elapses. */
    void await(CompletableFuture<?> future, Clock clock, long nanosAtMost) throws InterruptedException {
        CompletableFuture<CommandException> interrupted = new CompletableFuture<>();
        forwardTo(interrupted);
        RunPermits.beginWait();
        try {
            if (!interrupted.isDone()) {
                var _ = Waiting.awaitOwn(clock, CompletableFuture.anyOf(future, interrupted), nanosAtMost);
            }
        } finally {
            RunPermits.endWait();
            stopForwarding(interrupted);
            interrupted.complete(null); // Unlinks anyOf from a future that outlives this wait.
        }
    }

    /** Makes a kill complete a future with its reason, until {@link #stopForwarding}. */
    void forwardTo(CompletableFuture<CommandException> listener) {
        boolean first;
        synchronized (this) {
            first = listeners == null;
            if (listeners == null) {
                listeners = new ArrayList<>(1);
            }
            listeners.add(listener);
        }
        if (first) {
            var _ = killed.whenComplete(this);
        }
        if (killed.isDone()) {
            listener.complete(killed.join());
        }
    }

    synchronized void stopForwarding(CompletableFuture<CommandException> listener) {
        if (listeners != null) {
            listeners.remove(listener);
        }
    }

    /** Receives the kill. */
    @Override
    public void accept(CommandException reason, Throwable failure) {
        List<CompletableFuture<CommandException>> current;
        synchronized (this) {
            current = listeners == null ? List.of() : List.copyOf(listeners);
        }
        for (CompletableFuture<CommandException> listener : current) {
            listener.complete(reason);
        }
    }
}
