package io.ostraka.router.watch;

import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Signal;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of one feed while its cursor is parked, and tells its stream when the cursor has events. Thread-safe.
 */
@NullMarked
final class FeedMonitor {
    private final StreamPoll.Watcher id;
    private final Predicate<Namespace> collections;
    private final Signal changed;

    /** Null unless the cursor is parked. */
    private @Nullable MemberPoller poller;

    /** The progress when the cursor was last parked. */
    private long lastProgress;

    private boolean notified;

    FeedMonitor(StreamPoll.Watcher id, Predicate<Namespace> collections, Signal changed) {
        this.id = id;
        this.collections = collections;
        this.changed = changed;
    }

    StreamPoll.Watcher id() {
        return id;
    }

    /** Returns the time up to which the cursor has no event besides those that it has returned. */
    synchronized long progress() {
        if (poller != null) {
            long now = poller.progress().finalTime(collections);
            lastProgress = Long.compareUnsigned(now, lastProgress) > 0 ? now : lastProgress;
        }
        return lastProgress;
    }

    synchronized Optional<MemberPoller> poller() {
        return Optional.ofNullable(poller);
    }

    /** Follows a poller's progress. Returns false if a notification has overtaken the reply that reported the parking. */
    synchronized boolean park(MemberPoller on) {
        if (!notified) {
            poller = on;
        }
        return !notified;
    }

    /** Stops following the poller before a request to the cursor, and forgets earlier notifications. */
    void reset() {
        unpark(false);
    }

    /** Stops following the poller, which must not yet have published the progress that came with the notification. */
    void onNotification() {
        unpark(true);
        wakeStream();
    }

    private void unpark(boolean byNotification) {
        MemberPoller former;
        synchronized (this) {
            var _ = progress();
            former = poller;
            poller = null;
            notified = byNotification;
        }
        if (former != null) {
            former.remove(this);
        }
    }

    void wakeStream() {
        changed.signalAll();
    }
}
