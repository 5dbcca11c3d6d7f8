package io.ostraka.node.watch;

import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.StreamPoll.OplogProgress;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.node.apply.CommitIndex;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.watch.EventLog.Position;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Decodes a member's new oplog entries once, and queues each for the streams that it may concern. It runs no stage of a client's
 * pipeline and waits for no stream. When the queues are full, the oldest entries become gaps. Thread-safe.
 */
@NullMarked
public final class SharedOplogReader {
    /** The size of all queues together. */
    public static final long QUEUE_BYTES = 8 << 20;

    /** The objects of a decoded entry, and those of its place in one queue. */
    private static final int ENTRY_OVERHEAD = 768;

    private static final int HOLDER_OVERHEAD = 128;

    private final Snapshots snapshots;
    private final Task task;
    private final long maxQueuedBytes;

    /** Fair, so that a continuous load of writes cannot keep the streams out. */
    private final ReentrantLock lock = new ReentrantLock(true);

    private final SubscriptionIndex index = new SubscriptionIndex();
    private final SequencedSet<Subscription.Queued> oldestFirst = new LinkedHashSet<>();

    /** The parked subscriptions that have entries. After a pass, only those that a prepared transaction holds back remain. */
    private final Set<Subscription> toWake = new LinkedHashSet<>();

    private long queuedBytes;
    private OplogProgress progress = OplogProgress.NONE;
    private boolean started;

    public SharedOplogReader(Snapshots snapshots, TaskScope tasks, long maxQueuedBytes) {
        this.snapshots = snapshots;
        this.maxQueuedBytes = maxQueuedBytes;
        task = tasks.task("change-stream-reader");
    }

    /** Starts to collect a stream's entries. Those that the reader has already passed are its first gap. */
    Subscription subscribe(ChangeStreamRequest request, EventCondition condition, Position from) {
        Subscription subscription = new Subscription(request, condition);
        return withProgress(now -> {
            if (!started) {
                task.start(Trigger.WHEN_WOKEN, _ -> readInBackground());
                started = true;
            }
            if (!from.isAfter(now.time())) {
                subscription.miss(from, now.time());
            }
            index.add(subscription);
            task.wake();
            return subscription;
        });
    }

    /** Ends a subscription, and wakes it if it is parked. */
    void unsubscribe(Subscription subscription) {
        lock.lock();
        try {
            index.remove(subscription);
            toWake.remove(subscription);
            while (!subscription.queue.isEmpty()) {
                releaseFirst(subscription);
            }
            wake(subscription);
        } finally {
            lock.unlock();
        }
    }

    /** Discards what precedes a stream's position, and returns what follows. */
    Subscription.Next next(Subscription subscription, Position position) {
        lock.lock();
        try {
            subscription.wake = null;
            subscription.trimGap(position);
            while (!subscription.queue.isEmpty()
                    && subscription.queue.firstKey().compareTo(position) < 0) {
                releaseFirst(subscription);
            }
            return peek(subscription);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Runs a callback once when a stream has something to read. It runs under the reader's lock, and must not block.
     *
     * @return false, without keeping the callback, if the stream has something to read now
     */
    boolean park(Subscription subscription, Runnable wake) {
        lock.lock();
        try {
            if (isDue(subscription)) {
                return false;
            }
            subscription.wake = wake;
            if (!subscription.isEmpty()) {
                toWake.add(subscription);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Reads all that has been applied, and then runs an action before any further entry is read or any stream is woken. */
    <T> T withProgress(Function<OplogProgress, T> action) {
        lock.lock();
        try {
            if (Long.compareUnsigned(snapshots.time(), progress.time()) > 0) {
                readNewEntries();
            }
            return action.apply(progress);
        } finally {
            lock.unlock();
        }
    }

    /** Reads all that has been applied, and returns its time. */
    long catchUp() {
        return withProgress(OplogProgress::time);
    }

    private Trigger readInBackground() {
        return withProgress(now -> {
            if (index.isEmpty()) {
                return Trigger.WHEN_WOKEN;
            }
            CompletableFuture<Void> applied = snapshots.progress().reaches(now.time() + 1);
            return applied.isCompletedExceptionally() ? Trigger.DONE : Trigger.on(applied);
        });
    }

    private void readNewEntries() {
        try (Snapshot snapshot = snapshots.open()) {
            if (!index.isEmpty() && !distribute(snapshot)) {
                index.all().forEach(subscription -> {
                    subscription.miss(
                            Position.after(progress.finalTime(subscription.request()::concerns)), snapshot.time());
                    toWake.add(subscription);
                });
            }
            progress = progressOf(snapshot);
        }
        toWake.removeIf(subscription -> {
            if (isDue(subscription)) {
                wake(subscription);
            }
            return subscription.wake == null;
        });
    }

    /** Queues the entries that were applied since the last pass. After a failure each stream reads them, and reports the error. */
    private boolean distribute(Snapshot snapshot) {
        if (Long.compareUnsigned(progress.time() + 1, snapshot.oplogFrom()) < 0) {
            return false;
        }
        try {
            if (!progress.prepared().isEmpty()) {
                for (long commitTime : CommitIndex.lateCommitTimes(snapshot.store(), progress.time())) {
                    distribute(snapshot, new Position(commitTime, 1, 0), commitTime);
                }
            }
            distribute(snapshot, Position.after(progress.time()), snapshot.time());
            return true;
        } catch (RuntimeException _) {
            return false;
        }
    }

    private void distribute(Snapshot snapshot, Position from, long through) {
        try (EventLog log = new EventLog(snapshot, from, through)) {
            for (EventLog.Entry entry = log.next(); entry != null; entry = log.next()) {
                Set<Subscription> concerned = index.concernedBy(entry.row());
                // Transactions that share a commit time are read again when another of them is applied.
                Position position = entry.position();
                concerned.removeIf(subscription -> subscription.queue.containsKey(position));
                if (!concerned.isEmpty()) {
                    enqueue(entry, concerned);
                }
            }
        }
    }

    private void enqueue(EventLog.Entry entry, Set<Subscription> holders) {
        // The copy needs no snapshot, and shares no array with other entries.
        OplogRow row = entry.row();
        byte[] copy = OplogRow.encode(row.term(), row.header().toRaw(), row.after(), row.before());
        Subscription.Queued queued = new Subscription.Queued(
                new EventLog.Entry(OplogRow.decode(row.time(), row.number(), copy), entry.step()),
                copy.length + ENTRY_OVERHEAD + (long) HOLDER_OVERHEAD * holders.size(),
                holders);
        Position position = entry.position();
        holders.forEach(subscription -> subscription.queue.put(position, queued));
        toWake.addAll(holders);
        oldestFirst.add(queued);
        queuedBytes += queued.bytes;
        while (queuedBytes > HeapShare.scaled(maxQueuedBytes)) {
            evictOldest();
        }
    }

    private void evictOldest() {
        Subscription.Queued oldest = oldestFirst.removeFirst();
        queuedBytes -= oldest.bytes;
        Position position = oldest.entry.position();
        for (Subscription holder : oldest.holders) {
            holder.queue.remove(position);
            holder.miss(position, position.time());
        }
    }

    private void releaseFirst(Subscription subscription) {
        Subscription.Queued queued = subscription.queue.pollFirstEntry().getValue();
        queued.holders.remove(subscription);
        if (queued.holders.isEmpty()) {
            oldestFirst.remove(queued);
            queuedBytes -= queued.bytes;
        }
    }

    private Subscription.Next peek(Subscription subscription) {
        return subscription.peek(progress.finalTime(subscription.request()::concerns));
    }

    private boolean isDue(Subscription subscription) {
        return !(peek(subscription) instanceof Subscription.CaughtUp);
    }

    private static void wake(Subscription subscription) {
        Runnable wake = subscription.wake;
        subscription.wake = null;
        if (wake != null) {
            wake.run();
        }
    }

    private static OplogProgress progressOf(Snapshot snapshot) {
        Map<Namespace, Long> prepared = new HashMap<>();
        for (PreparedTransaction transaction : snapshot.prepared()) {
            for (Namespace namespace : transaction.written()) {
                prepared.merge(namespace, transaction.time(), (a, b) -> Long.compareUnsigned(a, b) < 0 ? a : b);
            }
        }
        return new OplogProgress(snapshot.time(), prepared);
    }
}
