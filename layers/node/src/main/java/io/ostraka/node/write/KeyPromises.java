package io.ostraka.node.write;

import io.ostraka.command.request.write.FenceRequests;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A primary's promises that no shard key of a collection changes for a short time; see decision 129. It gives them only until the first
 * attempt to change a key, which waits for the last one to end. Thread-safe.
 */
@NullMarked
public final class KeyPromises {
    private static final long PROMISE_NANOS = TimeUnit.MILLISECONDS.toNanos(FenceRequests.PROMISE_MILLIS);

    private static final class State {
        OptionalLong fencedAt = OptionalLong.empty();
        OptionalLong promisedAt = OptionalLong.empty();
        boolean changeWanted;
        boolean changeAdmitted;

        /** When a key last changed here, or a document arrived with a new key. */
        OptionalLong changedAt = OptionalLong.empty();
    }

    private final Map<Integer, State> collections = new HashMap<>();
    private final boolean hasPredecessor;

    /** The first time that this primary has seen. The promises of its predecessor are older. */
    private OptionalLong firstNanos = OptionalLong.empty();

    KeyPromises(boolean hasPredecessor) {
        this.hasPredecessor = hasPredecessor;
    }

    /** Lets the wait for a predecessor's promises begin before the first key change. */
    public synchronized void noteTime(long nowNanos) {
        if (firstNanos.isEmpty()) {
            firstNanos = OptionalLong.of(nowNanos);
        }
    }

    private State of(int collection) {
        return collections.computeIfAbsent(collection, _ -> new State());
    }

    /** Notes a fence, and returns whether it comes with a promise. Only frequent fences do, because a promise can delay a key change. */
    public synchronized boolean promise(int collection, long nowNanos) {
        State state = of(collection);
        boolean frequent = state.fencedAt.isPresent() && nowNanos - state.fencedAt.getAsLong() < 2 * PROMISE_NANOS;
        state.fencedAt = OptionalLong.of(nowNanos);
        if (!frequent || state.changeWanted) {
            return false;
        }
        state.promisedAt = OptionalLong.of(nowNanos);
        return true;
    }

    /** Extends a promise for a write that is still running. That is pointless once a key has changed. */
    public synchronized void extend(int collection, long nowNanos) {
        State state = of(collection);
        if (state.changedAt.isEmpty()) {
            state.promisedAt = OptionalLong.of(nowNanos);
        }
    }

    /** Announces a key change, and returns the time for which it must wait. */
    public synchronized long nanosUntilChange(int collection, long nowNanos) {
        noteTime(nowNanos);
        State state = of(collection);
        state.changeWanted = true;
        long inherited = hasPredecessor ? firstNanos.getAsLong() + PROMISE_NANOS - nowNanos : 0;
        long own = state.promisedAt.isPresent() ? state.promisedAt.getAsLong() + PROMISE_NANOS - nowNanos : 0;
        return Math.max(0, Math.max(inherited, own));
    }

    /** Returns whether a key may change now. */
    synchronized boolean admitChange(int collection, long nowNanos) {
        boolean admitted = admitArrival(collection, nowNanos);
        of(collection).changeAdmitted |= admitted;
        return admitted;
    }

    /**
     * Returns whether a document whose key has changed on another shard may arrive now. That shard can have promised nothing, because it
     * has received the document's range since.
     */
    public synchronized boolean admitArrival(int collection, long nowNanos) {
        boolean admitted = nanosUntilChange(collection, nowNanos) == 0;
        if (admitted) {
            of(collection).changedAt = OptionalLong.of(nowNanos);
        }
        return admitted;
    }

    synchronized boolean hasAdmittedChange(int collection) {
        State state = collections.get(collection);
        return state != null && state.changeAdmitted;
    }

    /** Returns when this primary last admitted a key change or an arrival. */
    public synchronized OptionalLong lastChangeNanos(int collection) {
        State state = collections.get(collection);
        return state == null ? OptionalLong.empty() : state.changedAt;
    }

    synchronized void forget(Set<Integer> dropped) {
        collections.keySet().removeAll(dropped);
    }
}
