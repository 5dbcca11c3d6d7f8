package io.ostraka.core.operation;

import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Records what an operation is waiting for, and how long it has waited for each kind of resource. Thread-safe. */
@NullMarked
public final class Waits {
    public enum Kind {
        LOCK("lock"),
        SHARD("shard"),
        MEMORY("memory"),
        CORE("core"),
        /** Too many requests are running. */
        ADMISSION("admission");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    /**
     * A wait in progress.
     *
     * @param resource the name of the lock or shard, or an empty string
     * @param holder finds the current holder of a lock
     */
    public record Wait(Kind kind, String resource, long sinceNanos, Supplier<Optional<LockHolder>> holder) {}

    private final Clock clock;

    /** Oldest first. Several threads can work for one operation. */
    private final List<Wait> current = new ArrayList<>(0);

    private final Map<Kind, Long> totalNanos = new EnumMap<>(Kind.class);
    private Optional<LockHolder> longestBlocker = Optional.empty();
    private long longestLockNanos;

    Waits(Clock clock) {
        this.clock = clock;
    }

    public <T> T during(Kind kind, String resource, Supplier<T> wait) {
        return run(new Wait(kind, resource, clock.nanos(), Optional::empty), wait);
    }

    /** Runs a wait for a lock. {@code holder} must be thread-safe. */
    public <T> T forLock(String resource, Supplier<Optional<LockHolder>> holder, Supplier<T> wait) {
        return run(new Wait(Kind.LOCK, resource, clock.nanos(), holder), wait);
    }

    private <T> T run(Wait wait, Supplier<T> body) {
        Optional<LockHolder> blocker = wait.holder().get();
        blocker.ifPresent(LockHolder::recordConflict);
        synchronized (this) {
            current.add(wait);
        }
        try {
            return body.get();
        } finally {
            end(wait, blocker);
        }
    }

    private synchronized void end(Wait wait, Optional<LockHolder> blocker) {
        current.remove(indexOf(wait));
        long nanos = clock.nanos() - wait.sinceNanos();
        totalNanos.merge(wait.kind(), nanos, Long::sum);
        if (blocker.isPresent() && nanos >= longestLockNanos) {
            longestLockNanos = nanos;
            longestBlocker = blocker;
        }
    }

    @SuppressWarnings("ReferenceEquality") // Two waits can be equal.
    private int indexOf(Wait wait) {
        int index = 0;
        while (current.get(index) != wait) {
            index++;
        }
        return index;
    }

    /** Returns the longest of the waits in progress. */
    public synchronized Optional<Wait> current() {
        return current.stream().findFirst();
    }

    public boolean isWaitingFor(Kind kind) {
        return current().filter(wait -> wait.kind() == kind).isPresent();
    }

    /** Returns the time of the finished waits. Parallel waits add up. */
    public synchronized Map<Kind, Long> totalNanos() {
        return new EnumMap<>(totalNanos);
    }

    /** Returns the holder at the start of the longest finished wait for a lock. */
    public synchronized Optional<LockHolder> longestBlocker() {
        return longestBlocker;
    }
}
