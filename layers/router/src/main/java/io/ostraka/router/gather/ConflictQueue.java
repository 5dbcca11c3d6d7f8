package io.ostraka.router.gather;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Lets writes that picked the same document retry one at a time. Otherwise all consumers of a job queue would pick its head
 * again, and each round would complete only one of them. It affects only speed. Thread-safe.
 */
@NullMarked
public final class ConflictQueue {
    /** A write that takes longer, for instance behind a transaction, no longer delays the next. */
    private static final long TURN_NANOS = 1_000_000_000;

    private static final int MAX_WAIT_TURNS = 60;
    private static final int STALLED_TURNS = 2;

    /** Writes whose filters require the same values probably compete for the same documents. */
    public record Key(Namespace namespace, int equalitiesHash) {}

    private final Map<Key, Turn> tails = new ConcurrentHashMap<>();

    public boolean isContended(Key key) {
        return tails.containsKey(key);
    }

    /** Waits for the earlier writes. The caller closes the result when its write has ended. */
    public Turn enter(Key key, Operation operation) {
        return await(key, false, operation).orElseThrow();
    }

    /** Queues a write that has not conflicted. Returns empty if the queue stalls, since it may need another document. */
    public Optional<Turn> enterUnlessStalled(Key key, Operation operation) {
        return await(key, true, operation);
    }

    private Optional<Turn> await(Key key, boolean mayLeave, Operation operation) {
        Turn previous;
        Turn turn;
        synchronized (this) {
            previous = tails.get(key);
            turn = new Turn(key, previous == null ? new AtomicInteger() : previous.timeouts);
            tails.put(key, turn);
        }
        try {
            for (int i = 0; previous != null && i < MAX_WAIT_TURNS; i++) {
                boolean next = operation.waitFor(previous.started, TURN_NANOS);
                if (mayLeave && turn.timeouts.get() >= STALLED_TURNS) {
                    turn.leave();
                    return Optional.empty();
                }
                if (next) {
                    if (!operation.waitFor(previous.ended, TURN_NANOS)) {
                        turn.timeouts.incrementAndGet();
                    }
                    break;
                }
            }
            return Optional.of(turn);
        } catch (CommandException interrupted) {
            turn.leave();
            throw interrupted;
        } finally {
            turn.started.complete(true);
        }
    }

    /** One write's position in the queue. */
    public final class Turn implements AutoCloseable {
        private final Key key;
        private final CompletableFuture<Boolean> started = new CompletableFuture<>();
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        /** How many turns have timed out since a write last ended. The whole queue shares it. */
        private final AtomicInteger timeouts;

        private Turn(Key key, AtomicInteger timeouts) {
            this.key = key;
            this.timeouts = timeouts;
        }

        @Override
        public void close() {
            timeouts.set(0);
            leave();
        }

        private void leave() {
            tails.remove(key, this);
            ended.complete(true);
        }
    }
}
