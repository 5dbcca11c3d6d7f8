package io.ostraka.node.watch;

import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.Signal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Holds the notifications that parked cursors leave for their routers, as {@link StreamPoll} describes. Thread-safe. */
@NullMarked
final class RouterMailboxes {
    /** The mailbox of one router. It exists while that has a cursor here, and the next one gets another ID. */
    static final class Mailbox {
        private final long id;
        private final Signal changed = new Signal();

        /** The sequence number of each feed's latest notification. */
        private final Map<Long, Long> unacknowledged = new LinkedHashMap<>();

        private long sequence;
        private int cursors;

        private Mailbox(long id) {
            this.id = id;
        }

        long id() {
            return id;
        }

        void notifyOf(long feed) {
            synchronized (this) {
                unacknowledged.put(feed, ++sequence);
            }
            changed.signalAll();
        }

        synchronized void acknowledge(long upTo) {
            unacknowledged.values().removeIf(number -> number <= upTo);
        }

        void awaitNotification(Deadline until, Operation operation) {
            var _ = operation.awaitData(() -> operation.await(changed, this::hasNotifications, until));
        }

        private synchronized boolean hasNotifications() {
            return !unacknowledged.isEmpty();
        }

        synchronized StreamPoll.Reply reply(StreamPoll.OplogProgress progress) {
            return new StreamPoll.Reply(progress, List.copyOf(unacknowledged.keySet()), sequence);
        }
    }

    private final Ids ids;
    private final Map<Long, Mailbox> byRouter = new HashMap<>();
    private final Map<Long, Mailbox> byId = new HashMap<>();

    RouterMailboxes(Ids ids) {
        this.ids = ids;
    }

    /** Returns a router's mailbox for a new cursor, which must {@link #release} it. */
    synchronized Mailbox acquire(long router) {
        Mailbox mailbox = byRouter.computeIfAbsent(router, _ -> new Mailbox(ids.random()));
        byId.put(mailbox.id, mailbox);
        mailbox.cursors++;
        return mailbox;
    }

    synchronized void release(long router, Mailbox mailbox) {
        if (--mailbox.cursors == 0) {
            byRouter.remove(router);
            byId.remove(mailbox.id);
        }
    }

    synchronized Mailbox get(long id) {
        Mailbox mailbox = byId.get(id);
        if (mailbox == null) {
            throw ErrorCode.CURSOR_NOT_FOUND.because("This member has no change stream cursor of that router");
        }
        return mailbox;
    }
}
