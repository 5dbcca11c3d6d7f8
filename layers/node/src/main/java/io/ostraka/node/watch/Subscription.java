package io.ostraka.node.watch;

import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.node.watch.EventLog.Position;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The oplog entries that the {@link SharedOplogReader} has found for one stream, and that the stream has not read. Each is either
 * in the queue, or within the gap, which the stream reads from the store. The reader's lock guards it.
 */
@NullMarked
final class Subscription {
    /** What a stream reads next. */
    sealed interface Next {}

    /** A decoded entry, with the subscriptions that still have it in their queues. */
    static final class Queued implements Next {
        final EventLog.Entry entry;
        final long bytes;
        final Set<Subscription> holders;

        Queued(EventLog.Entry entry, long bytes, Set<Subscription> holders) {
            this.entry = entry;
            this.bytes = bytes;
            this.holders = holders;
        }
    }

    /** The entries from a position through a time. */
    record Gap(Position from, long through) implements Next {}

    /** No entry is left up to a time. */
    record CaughtUp(long time) implements Next {}

    private final ChangeStreamRequest request;
    private final EventCondition condition;

    /** Sorted, because a transaction's entries arrive after entries that are later than its commit time. */
    final NavigableMap<Position, Queued> queue = new TreeMap<>();

    private @Nullable Gap gap;

    /** Runs once when the parked stream has something to read. */
    @Nullable
    Runnable wake;

    Subscription(ChangeStreamRequest request, EventCondition condition) {
        this.request = request;
        this.condition = condition;
    }

    ChangeStreamRequest request() {
        return request;
    }

    EventCondition condition() {
        return condition;
    }

    /** Extends the gap over entries that are not in the queue. */
    void miss(Position from, long through) {
        Gap old = gap;
        gap = old == null
                ? new Gap(from, through)
                : new Gap(
                        Collections.min(List.of(from, old.from())),
                        Long.compareUnsigned(through, old.through()) > 0 ? through : old.through());
    }

    /** Removes the part of the gap that precedes a position. */
    void trimGap(Position position) {
        Gap old = gap;
        if (old != null && old.from().compareTo(position) < 0) {
            gap = position.isAfter(old.through()) ? null : new Gap(position, old.through());
        }
    }

    boolean isEmpty() {
        return gap == null && queue.isEmpty();
    }

    /** Returns the first thing to read, up to the time after which a prepared transaction could still add entries. */
    Next peek(long finalTime) {
        Map.Entry<Position, Queued> first = queue.firstEntry();
        Gap missed = gap;
        if (missed != null && (first == null || missed.from().compareTo(first.getKey()) <= 0)) {
            if (!missed.from().isAfter(finalTime)) {
                return Long.compareUnsigned(missed.through(), finalTime) <= 0
                        ? missed
                        : new Gap(missed.from(), finalTime);
            }
        } else if (first != null && !first.getKey().isAfter(finalTime)) {
            return first.getValue();
        }
        return new CaughtUp(finalTime);
    }
}
