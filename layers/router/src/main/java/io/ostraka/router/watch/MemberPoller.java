package io.ostraka.router.watch;

import io.ostraka.command.watch.StreamPoll;
import io.ostraka.command.watch.StreamPoll.OplogProgress;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.router.gather.MemberLink;
import io.ostraka.router.remote.Threads;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Polls one member for all cursors that this router has parked there. One request waits for notifications. A second one advances
 * the member's time while an event of another shard needs that. Thread-safe; its lock is taken before a monitor's.
 */
@NullMarked
final class MemberPoller {
    /** The shortest interval between two requests to advance a member. Each can cost a replicated no-op. */
    static final Duration ADVANCE_INTERVAL = Duration.ofMillis(10);

    static final long ADVANCE_TIMEOUT_MILLIS = 1_000;

    /** Keeps the streams from spinning if only the poll fails. */
    private static final Duration FAILURE_PAUSE = Duration.ofMillis(50);

    private final MemberLink member;
    private final long mailbox;
    private final LongFunction<Optional<FeedMonitor>> monitors;
    private final Threads threads;
    private final Clock clock;

    private final Set<FeedMonitor> parked = new LinkedHashSet<>();

    /** The progress for which each stream waits. */
    private final Map<FeedMonitor, Long> waiting = new LinkedHashMap<>();

    private volatile OplogProgress progress = OplogProgress.NONE;
    private long acknowledged;
    private long wanted;
    private boolean advancing;
    private boolean ended;

    MemberPoller(
            MemberLink member,
            long mailbox,
            LongFunction<Optional<FeedMonitor>> monitors,
            Threads threads,
            Clock clock) {
        this.member = member;
        this.mailbox = mailbox;
        this.monitors = monitors;
        this.threads = threads;
        this.clock = clock;
    }

    OplogProgress progress() {
        return progress;
    }

    /** Returns false if this poller has ended, so that the monitor needs a new one. */
    synchronized boolean add(FeedMonitor monitor) {
        if (!ended && monitor.park(this)) {
            parked.add(monitor);
        }
        return !ended;
    }

    /** Forgets a monitor, unless it has parked here again. */
    synchronized void remove(FeedMonitor monitor) {
        if (!monitor.poller().equals(Optional.of(this))) {
            parked.remove(monitor);
            waiting.remove(monitor);
        }
    }

    /** Advances the member to a time, and wakes a stream when its progress has reached that. */
    synchronized void awaitProgress(FeedMonitor monitor, long time) {
        if (parked.contains(monitor)) {
            waiting.put(monitor, time);
            advanceTo(time);
        }
    }

    /** Advances the member to a time in the background. */
    synchronized void advanceTo(long time) {
        if (Long.compareUnsigned(time, wanted) > 0) {
            wanted = time;
        }
        if (!advancing && needsAdvance()) {
            advancing = true;
            threads.aside("advancing " + member.host(), this::advance);
        }
    }

    private boolean needsAdvance() {
        return !ended && (!waiting.isEmpty() || Long.compareUnsigned(progress.time(), wanted) < 0);
    }

    /** Polls until no cursor is parked or a poll fails. Then each stream finds out about its own cursor. */
    void run() {
        Operation operation = Operation.ofProcess(StreamPoll.Request.NAME, "admin", Deadline.never(clock));
        try {
            boolean needed = true;
            while (needed) {
                // A reply with notifications needs another request, which acknowledges them.
                needed = !poll(Optional.empty(), operation).notified().isEmpty() || !endIfUnused();
            }
        } catch (CommandException _) {
            operation.sleep(FAILURE_PAUSE);
        } finally {
            end();
        }
    }

    private synchronized boolean endIfUnused() {
        ended = parked.isEmpty();
        return ended;
    }

    private void end() {
        List<FeedMonitor> remaining;
        synchronized (this) {
            ended = true;
            remaining = List.copyOf(parked);
        }
        remaining.forEach(FeedMonitor::onNotification);
    }

    private void advance() {
        Operation background = Operation.ofProcess(StreamPoll.Request.NAME, "admin", Deadline.never(clock));
        for (Optional<BsonTimestamp> time = nextAdvance(); time.isPresent(); time = nextAdvance()) {
            Deadline next = Deadline.in(clock, ADVANCE_INTERVAL.toMillis());
            try {
                var _ = poll(
                        time, background.task(StreamPoll.Request.NAME, Deadline.in(clock, ADVANCE_TIMEOUT_MILLIS)));
            } catch (CommandException _) {
                // The other request ends this poller if the member has failed.
                next = Deadline.in(clock, FAILURE_PAUSE.toMillis());
            }
            background.sleep(Duration.ofNanos(Math.max(0, next.nanosLeft())));
        }
    }

    private synchronized Optional<BsonTimestamp> nextAdvance() {
        advancing = needsAdvance();
        return advancing ? Optional.of(new BsonTimestamp(wanted)) : Optional.empty();
    }

    private StreamPoll.Reply poll(Optional<BsonTimestamp> reach, Operation operation) {
        StreamPoll.Request request;
        synchronized (this) {
            request = new StreamPoll.Request(mailbox, acknowledged, reach);
        }
        StreamPoll.Reply reply =
                StreamPoll.Reply.parse(member.run(request.toRaw(), operation).toBson());
        // These come first: the reply's progress does not hold for a cursor that it names.
        reply.notified().forEach(feed -> monitors.apply(feed).ifPresent(FeedMonitor::onNotification));
        publish(reply);
        return reply;
    }

    private synchronized void publish(StreamPoll.Reply reply) {
        acknowledged = Math.max(acknowledged, reply.sequence());
        if (Long.compareUnsigned(reply.progress().time(), progress.time()) > 0) {
            progress = reply.progress();
        }
        waiting.entrySet().removeIf(waiter -> {
            boolean reached = Long.compareUnsigned(waiter.getKey().progress(), waiter.getValue()) >= 0;
            if (reached) {
                waiter.getKey().wakeStream();
            }
            return reached;
        });
    }
}
