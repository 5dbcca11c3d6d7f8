package io.ostraka.node.write;

import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.lock.LockTables;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A primary's fences, each of which keeps a collection's shard keys and chunks in place while a router runs one multi-document write;
 * see decision 129. Thread-safe.
 */
@NullMarked
public final class WriteFences {
    private static final int MIN_RECORDS_TO_PRUNE = 64;

    /** @param exclusion the lock that migrations wait for */
    private record Fence(int collection, LockSet exclusion, long setAtNanos, Deadline lease) {}

    /** The key changes of one collection. */
    private static final class KeyChanges {
        /** Includes the records of ended changes until they are pruned. */
        final Set<RecordId> records = new LinkedHashSet<>();

        int pruneAt = MIN_RECORDS_TO_PRUNE;
        Optional<KeyChangeTurn> turn = Optional.empty();
    }

    private final LockTables locks;
    private final Map<Long, Fence> fences = new HashMap<>();
    private final Map<Integer, KeyChanges> changes = new HashMap<>();

    private final KeyPromises promises;

    WriteFences(LockTables locks) {
        this.locks = locks;
        promises = new KeyPromises(locks.leadership().term() > 1);
    }

    public KeyPromises promises() {
        return promises;
    }

    /** Returns whether a document's shard key may change now. The caller holds its lock until the change has ended. */
    public synchronized boolean admitKeyChange(int collection, RecordId record, Clock clock) {
        KeyChanges known = changes.computeIfAbsent(collection, _ -> new KeyChanges());
        long now = clock.nanos();
        if (fencesOf(collection).findAny().isPresent() || !promises.admitChange(collection, now)) {
            known.turn =
                    Optional.of(known.turn.orElse(KeyChangeTurn.startingAt(now)).afterRejection(now));
            return false;
        }
        if (known.records.size() >= known.pruneAt) {
            prune(collection, known);
        }
        known.records.add(record);
        known.turn = known.turn.map(turn -> turn.afterAdmission(record, now));
        return true;
    }

    private void prune(int collection, KeyChanges known) {
        known.records.removeIf(record -> !locks.isHeld(collection, record));
        known.pruneAt = Math.max(MIN_RECORDS_TO_PRUNE, 2 * known.records.size());
    }

    private Stream<Fence> fencesOf(int collection) {
        return fences.values().stream().filter(fence -> fence.collection() == collection);
    }

    /** Whether a key change goes before a write that has waited so long for its fence. */
    public synchronized boolean hasEarlierKeyChange(int collection, long waitedNanos, Clock clock) {
        KeyChanges known = changes.get(collection);
        if (known == null || known.turn.isEmpty()) {
            return false;
        }
        KeyChangeTurn turn = known.turn.get();
        long now = clock.nanos();
        return turn.precedes(waitedNanos, now)
                && turn.admitted()
                        .map(record -> locks.isHeld(collection, record))
                        .orElse(true)
                && fencesOf(collection).allMatch(fence -> now - fence.setAtNanos() < turn.longWriteAge(now));
    }

    /**
     * Sets a fence, and returns the records whose key changes are still running.
     *
     * @param exclusion a lock from before any current critical section, which the fence takes over
     */
    public List<RecordId> add(long id, int collection, LockSet exclusion, Clock clock) {
        Fence resent;
        List<RecordId> running = List.of();
        synchronized (this) {
            resent = fences.put(
                    id,
                    new Fence(collection, exclusion, clock.nanos(), Deadline.in(clock, FenceRequests.LEASE_MILLIS)));
            KeyChanges known = changes.get(collection);
            if (known != null) {
                prune(collection, known);
                running = List.copyOf(known.records);
            }
        }
        if (resent != null) {
            resent.exclusion().close();
        }
        return running;
    }

    /** Whether a write runs under a fence, so that a critical section waits for it. */
    public boolean covers(Operation write, int collection) {
        OptionalLong id = FenceRequests.fenceOf(write);
        if (id.isEmpty()) {
            return false;
        }
        synchronized (this) {
            Fence fence = fences.get(id.getAsLong());
            return fence != null && fence.collection() == collection;
        }
    }

    public synchronized boolean renew(long id, Clock clock) {
        return fences.computeIfPresent(
                        id,
                        (_, fence) -> new Fence(
                                fence.collection(),
                                fence.exclusion(),
                                fence.setAtNanos(),
                                Deadline.in(clock, FenceRequests.LEASE_MILLIS)))
                != null;
    }

    /** Ends a fence, and returns false if it has expired or was set on another primary. */
    public boolean release(long id) {
        Fence fence;
        synchronized (this) {
            fence = fences.remove(id);
        }
        if (fence != null) {
            fence.exclusion().close();
        }
        return fence != null;
    }

    /** Whether this primary has ever changed a shard key of a collection. */
    public boolean hasAdmittedKeyChange(int collection) {
        return promises.hasAdmittedChange(collection);
    }

    /** Ends the fences whose routers have gone silent. */
    public void expire() {
        List<Long> expired;
        synchronized (this) {
            expired = fences.entrySet().stream()
                    .filter(entry -> entry.getValue().lease().hasPassed())
                    .map(Map.Entry::getKey)
                    .toList();
        }
        expired.forEach(this::release);
    }

    synchronized void forget(Set<Integer> collections) {
        changes.keySet().removeAll(collections);
        promises.forget(collections);
    }
}
