package io.ostraka.sharding.ddl;

import static io.ostraka.core.error.ErrorCode.LOCK_TIMEOUT;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Bell;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What running changes hold: collections by {@code db.coll}, databases as a whole by {@code db}. A database conflicts
 * with each of its collections. Several names are taken all at once or not yet, so that no two changes wait for each
 * other.
 */
final class DdlLocks {
    private final Bell released = new Bell();
    private final Set<String> held = new HashSet<>();
    private final Map<String, String> stopReasons = new TreeMap<>();

    /** @throws io.ostraka.core.error.CommandException 24 LockTimeout when the deadline passes first, or the holder has stopped */
    void acquire(List<String> names, Deadline deadline) {
        try {
            if (!released.await(() -> tryAcquire(names), deadline.clock(), deadline.nanosLeft())) {
                throw LOCK_TIMEOUT.because(
                        "Another DDL operation on '%s' is running. Retry when it finishes.", names.getFirst());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw LOCK_TIMEOUT.because("Interrupted while waiting for another DDL operation on '%s'", names.getFirst());
        }
    }

    synchronized boolean tryAcquire(List<String> names) {
        checkNotRetained(names);
        return names.isEmpty() || (names.stream().noneMatch(this::isTaken) && held.addAll(names));
    }

    /** Throws LockTimeout if a stopped operation holds a conflicting lock. */
    synchronized void checkNotRetained(List<String> names) {
        stopReasons.forEach((stopped, reason) -> {
            if (names.stream().anyMatch(name -> conflict(name, stopped))) {
                throw LOCK_TIMEOUT.because(
                        "Another DDL operation on '%s' has stopped. The next config server primary will resume it. Cause: %s",
                        stopped, reason);
            }
        });
    }

    void release(List<String> names) {
        synchronized (this) {
            names.forEach(held::remove);
        }
        released.ring();
    }

    /** Keeps the locks of a stopped operation, and rejects requests for them without a wait. */
    void retain(List<String> names, String reason) {
        synchronized (this) {
            names.forEach(name -> stopReasons.put(name, reason));
        }
        released.ring();
    }

    private boolean isTaken(String name) {
        return held.stream().anyMatch(other -> conflict(name, other));
    }

    static boolean conflict(String a, String b) {
        return a.equals(b) || a.startsWith(b + ".") && !b.contains(".") || b.startsWith(a + ".") && !a.contains(".");
    }
}
