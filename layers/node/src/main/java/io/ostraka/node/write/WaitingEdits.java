package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.lock.LockSet;
import io.ostraka.replication.Fate;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Edits of one document each that wait for it, under one leadership. Whoever gets the document next takes them along: he
 * evaluates them in turn on what he is about to write, and proposes all together. So a document that many want to change
 * changes as often as they ask, and not once for each answer of the replica set. Safe for many threads.
 */
public final class WaitingEdits {
    private record Place(int collection, RecordId id) {}

    /**
     * One that was taken along.
     *
     * @param changes evaluated on the document as it will be
     * @param fate completed with that of all that were proposed with it
     */
    public record Along(ChangeList changes, CompletableFuture<Fate> fate) {
        /**
         * Completes the outcome.
         *
         * @param known null after a failure
         * @param index the position of these changes among those proposed together
         */
        public void tell(Fate known, Throwable failure, int index) {
            Fate own = known instanceof Fate.Applied(var position, var times)
                    ? new Fate.Applied(position, List.of(times.get(index)))
                    : known;
            boolean unused = own == null ? fate.completeExceptionally(failure) : fate.complete(own);
        }
    }

    /**
     * One that waits.
     *
     * @param taken completed when somebody takes it: from then on it is his until he has evaluated it
     * @param evaluated completed with nothing where it must have a turn of its own
     */
    public record Waiting(
            Candidate edit, CompletableFuture<Void> taken, CompletableFuture<Optional<Along>> evaluated) {}

    private final Map<Place, Deque<Waiting>> byPlace = new ConcurrentHashMap<>();

    public Waiting add(int collection, RecordId id, Candidate edit) {
        Waiting waiting = new Waiting(edit, new CompletableFuture<>(), new CompletableFuture<>());
        byPlace.compute(new Place(collection, id), (_, queue) -> {
            Deque<Waiting> all = queue == null ? new ArrayDeque<>() : queue;
            all.add(waiting);
            return all;
        });
        return waiting;
    }

    /** It waits no more; false if it has been taken. */
    public boolean remove(int collection, RecordId id, Waiting waiting) {
        byPlace.computeIfPresent(new Place(collection, id), (_, queue) -> {
            boolean unused = queue.remove(waiting);
            return queue.isEmpty() ? null : queue;
        });
        return !waiting.taken.isDone();
    }

    /** Takes the one that has waited longest. Only who holds the document may. */
    public Optional<Waiting> take(int collection, RecordId id) {
        Place place = new Place(collection, id);
        if (!byPlace.containsKey(place)) {
            return Optional.empty();
        }
        Waiting[] first = new Waiting[1];
        byPlace.computeIfPresent(place, (_, queue) -> {
            first[0] = queue.poll();
            if (first[0] != null) {
                first[0].taken.complete(null);
            }
            return queue.isEmpty() ? null : queue;
        });
        return Optional.ofNullable(first[0]);
    }

    /** An edit that the holder of the document's lock can evaluate on behalf of its waiting writer. */
    public interface Candidate {
        /** Evaluates the edit on an unwritten document. Empty if the edit must take the lock itself. */
        Optional<ChangeList> evaluateOn(RawDocument pending, RecordId id, LockSet holderLocks);

        /** The document after a successful evaluation. */
        RawDocument postImage();
    }
}
