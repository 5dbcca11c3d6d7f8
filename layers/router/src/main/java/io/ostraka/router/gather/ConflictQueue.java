package io.ostraka.router.gather;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Lets writes that picked the same document retry one at a time. Otherwise all consumers of a job queue would pick its head
 * again, and each round would complete only one of them. It affects only speed. Thread-safe.
 */
@NullMarked
public final class ConflictQueue {
    /** A write that takes longer, for instance behind a transaction, no longer delays the next. */
    private static final long TURN_NANOS = 1_000_000_000;

    private static final long MAX_WAIT_NANOS = 60_000_000_000L;

    /** Writes whose filters require the same values probably compete for the same documents. */
    public record Key(Namespace namespace, int equalitiesHash) {}

    private final Map<Key, Turn> tails = new ConcurrentHashMap<>();

    public boolean isContended(Key key) {
        return tails.containsKey(key);
    }

    /** Waits for the earlier writes. The caller closes the result when its write has ended. */
    public Turn enter(Key key, Operation operation) {
        Turn turn = new Turn(key);
        Turn previous = tails.put(key, turn);
        try {
            if (previous != null && operation.waitFor(previous.started, MAX_WAIT_NANOS)) {
                var _ = operation.waitFor(previous.ended, TURN_NANOS);
            }
            return turn;
        } catch (CommandException interrupted) {
            turn.close();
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

        private Turn(Key key) {
            this.key = key;
        }

        @Override
        public void close() {
            tails.remove(key, this);
            ended.complete(true);
        }
    }
}
