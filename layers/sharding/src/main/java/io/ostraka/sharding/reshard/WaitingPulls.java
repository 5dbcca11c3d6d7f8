package io.ostraka.sharding.reshard;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.reshard.SharedOplog.Position;
import io.ostraka.sharding.reshard.SharedOplog.Segment;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/**
 * Holds the requests of recipients that have reached the end of a donor's oplog. One thread follows the oplog while any is waiting,
 * and wakes only those that a write concerns. Thread-safe.
 */
@NullMarked
final class WaitingPulls {
    /** How long the thread outlasts the last request on an idle shard. */
    private static final long IDLE_NANOS = 2_000_000_000L;

    private static final class Pull {
        final ShardId recipient;
        final CompletableFuture<Void> woken = new CompletableFuture<>();
        Position position;
        long unreadBytes;

        Pull(ShardId recipient, Position position) {
            this.recipient = recipient;
            this.position = position;
        }
    }

    private final TaskScope term;
    private final Snapshots snapshots;
    private final SharedOplog oplog;
    private final ReentrantLock lock = new ReentrantLock();
    private final Set<Pull> pulls = new LinkedHashSet<>();
    private boolean following;

    WaitingPulls(TaskScope term, Snapshots snapshots, SharedOplog oplog) {
        this.term = term;
        this.snapshots = snapshots;
        this.oplog = oplog;
    }

    /** Waits until an entry after a time concerns the recipient, {@code event} completes, or the deadline passes. */
    void await(ShardId recipient, long after, CompletableFuture<Void> event, Deadline deadline, Operation operation) {
        Pull pull = new Pull(recipient, Position.after(after));
        try {
            add(pull);

            var _ = operation.waitFor(CompletableFuture.anyOf(pull.woken, event), deadline.nanosLeft());
        } finally {
            pull.woken.complete(null);
            lock.lock();
            try {
                pulls.remove(pull);
            } finally {
                lock.unlock();
            }
        }
    }

    private void add(Pull pull) {
        lock.lock();
        try (Snapshot snapshot = snapshots.open()) {
            pulls.add(pull);
            advance(pull, snapshot);
            if (!following) {
                Task task = term.task("resharding-oplog");
                task.execute(() -> follow(task.operation()));
                following = true;
            }
        } finally {
            lock.unlock();
        }
    }

    private void follow(Operation operation) {
        try {
            for (OptionalLong time = advanceAll(); time.isPresent(); time = advanceAll()) {
                CompletableFuture<Void> written = snapshots.progress().reaches(time.getAsLong() + 1);
                try {
                    var _ = operation.waitFor(written, IDLE_NANOS);
                } finally {
                    written.cancel(false);
                }
            }
        } catch (RuntimeException e) {
            // Each request reads the oplog itself, and reports the error to its recipient.
            lock.lock();
            try {
                following = false;
                pulls.forEach(pull -> pull.woken.complete(null));
            } finally {
                lock.unlock();
            }
        }
    }

    /** Returns the time that the requests have reached, or nothing if none is waiting. */
    private OptionalLong advanceAll() {
        lock.lock();
        try (Snapshot snapshot = snapshots.open()) {
            pulls.forEach(pull -> advance(pull, snapshot));
            following = !pulls.isEmpty();
            return following ? OptionalLong.of(snapshot.time()) : OptionalLong.empty();
        } finally {
            lock.unlock();
        }
    }

    private void advance(Pull pull, Snapshot snapshot) {
        while (!pull.woken.isDone() && pull.position.isBefore(Position.after(snapshot.time()))) {
            Segment segment = oplog.segmentAt(pull.position, snapshot);
            pull.position = segment.to();
            pull.unreadBytes += segment.entries().isEmpty() ? 0 : segment.bytes();
            if (pull.unreadBytes >= SharedOplog.MAX_UNREAD_BYTES
                    || segment.entries().stream().anyMatch(entry -> entry.concerns(pull.recipient))) {
                pull.woken.complete(null);
            }
        }
    }
}
