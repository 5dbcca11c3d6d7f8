package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.script.Scripts;
import io.ostraka.node.lock.LockSet;
import io.ostraka.replication.ProposalOutcome;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Queues the single-document updates that wait for a document's lock. The next lock holder evaluates them in order on the version
 * that it is about to write, and proposes all of them as one batch. A hot document can then change many times per replication
 * round trip. Thread-safe.
 */
@NullMarked
public final class UpdateQueue {
    private static final int MAX_COMBINED = 128;

    /** An update that the holder of the document's lock can evaluate on behalf of its waiting writer. */
    public interface Update {
        /** Evaluates the update on an uncommitted document. Returns empty if its writer must take the lock itself. */
        Optional<ChangeList> evaluateOn(RawDocument pending, RecordId id, LockSet holderLocks);

        /** The document after a successful evaluation. */
        RawDocument postImage();
    }

    /** The changes of a queued update that a lock holder proposes with its own. */
    public record Combined(ChangeList changes, CompletableFuture<ProposalOutcome> outcome) {}

    private record DocumentId(int collection, RecordId id) {}

    /**
     * A queued update.
     *
     * @param taken completed when a lock holder removes it from the queue
     * @param evaluated completed when that holder no longer uses it
     */
    private record Entry(
            Update update, CompletableFuture<Void> taken, CompletableFuture<Optional<Combined>> evaluated) {}

    private final Map<DocumentId, Deque<Entry>> queues = new ConcurrentHashMap<>();

    /** Locks a document and returns empty, unless an earlier holder of the lock proposes the update instead. */
    public Optional<Combined> lockOrCombine(
            LockSet locks, int collection, RecordId id, Optional<byte[]> shardKey, Update update, Operation operation) {
        if (locks.tryDocument(collection, id, shardKey)) {
            return Optional.empty();
        }
        DocumentId document = new DocumentId(collection, id);
        Entry entry = new Entry(update, new CompletableFuture<>(), new CompletableFuture<>());
        add(document, entry);
        try {
            if (locks.documentUnless(collection, id, shardKey, entry.taken, operation)) {
                return Optional.empty();
            }
        } finally {
            remove(document, entry);
            if (entry.taken.isDone()) {
                // Another thread is evaluating the update and must finish first.
                var _ = entry.evaluated.join();
            }
        }
        Optional<Combined> combined = entry.evaluated.join();
        if (combined.isEmpty()) {
            locks.document(collection, id, shardKey, operation);
        }
        return combined;
    }

    /** Evaluates the queued updates of a document, oldest first. The caller holds its lock and is writing {@code updated}. */
    void drain(int collection, RecordId id, RawDocument updated, LockSet holderLocks, List<Combined> into) {
        DocumentId document = new DocumentId(collection, id);
        RawDocument pending = updated;
        long bytes = 0;
        while (into.size() < MAX_COMBINED && bytes < WriteLimits.PROPOSAL_BYTES) {
            Entry next = take(document);
            if (next == null) {
                return;
            }
            RawDocument current = pending;
            // A script runs in its own request, which is charged for it and can be killed.
            Optional<Combined> combined = Scripts.forbid(
                            "another request", () -> next.update.evaluateOn(current, id, holderLocks))
                    .map(changes -> new Combined(changes, new CompletableFuture<>()));
            if (combined.isPresent()) {
                into.add(combined.get());
                bytes += combined.get().changes.bytes();
                pending = next.update.postImage();
            }
            next.evaluated.complete(combined);
        }
    }

    /** Passes the outcome of a lock holder's proposal to the updates that follow its own, each with its own cluster time. */
    static void shareOutcome(CompletableFuture<ProposalOutcome> shared, List<Combined> combined) {
        if (combined.isEmpty()) {
            return;
        }
        var _ = shared.whenComplete((outcome, failure) -> {
            for (int i = 0; i < combined.size(); i++) {
                CompletableFuture<ProposalOutcome> own = combined.get(i).outcome;
                if (outcome instanceof ProposalOutcome.Applied(var position, var times)) {
                    own.complete(new ProposalOutcome.Applied(position, List.of(times.get(i + 1))));
                } else if (outcome != null) {
                    own.complete(outcome);
                } else {
                    own.completeExceptionally(failure);
                }
            }
        });
    }

    private void add(DocumentId document, Entry entry) {
        queues.compute(document, (_, existing) -> {
            Deque<Entry> queue = existing == null ? new ArrayDeque<>() : existing;
            queue.add(entry);
            return queue;
        });
    }

    private void remove(DocumentId document, Entry entry) {
        queues.computeIfPresent(document, (_, queue) -> {
            queue.remove(entry);
            return queue.isEmpty() ? null : queue;
        });
    }

    private @Nullable Entry take(DocumentId document) {
        if (!queues.containsKey(document)) {
            return null;
        }
        Entry[] oldest = new Entry[1];
        queues.computeIfPresent(document, (_, queue) -> {
            oldest[0] = queue.remove();
            oldest[0].taken.complete(null);
            return queue.isEmpty() ? null : queue;
        });
        return oldest[0];
    }
}
