package io.ostraka.router.watch;

import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.Signal;
import io.ostraka.router.gather.MemberLink;
import io.ostraka.router.remote.Threads;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The monitors of a router's feeds, and one {@link MemberPoller} for each member on which some are parked. Thread-safe. */
@NullMarked
final class MemberPollers {
    private record Key(String host, boolean followsPrimary, long mailbox) {}

    private final Threads threads;
    private final Clock clock;
    private final long routerId;
    private final AtomicLong feedIds = new AtomicLong();
    private final Map<Long, FeedMonitor> monitors = new ConcurrentHashMap<>();
    private final Map<Key, MemberPoller> pollers = new HashMap<>();

    MemberPollers(Threads threads, Clock clock, Ids ids) {
        this.threads = threads;
        this.clock = clock;
        routerId = ids.random();
    }

    /** Registers a feed before its cursor is opened, because a notification can overtake the reply. */
    FeedMonitor register(Predicate<Namespace> collections, Signal changed) {
        long feed = feedIds.incrementAndGet();
        FeedMonitor monitor = new FeedMonitor(new StreamPoll.Watcher(routerId, feed), collections, changed);
        monitors.put(feed, monitor);
        return monitor;
    }

    void unregister(FeedMonitor monitor) {
        monitors.remove(monitor.id().feed());
        monitor.reset();
    }

    /** Hands a parked cursor to its member's poller. */
    synchronized void park(FeedMonitor monitor, MemberLink member, long mailbox) {
        Key key = new Key(member.host(), member.followsPrimary(), mailbox);
        MemberPoller running = pollers.get(key);
        if (running != null && running.add(monitor)) {
            return;
        }
        MemberPoller poller =
                new MemberPoller(member, mailbox, feed -> Optional.ofNullable(monitors.get(feed)), threads, clock);
        var _ = poller.add(monitor);
        pollers.put(key, poller);
        threads.aside("polling change streams on " + member.host(), () -> {
            try {
                poller.run();
            } finally {
                forget(key, poller);
            }
        });
    }

    private synchronized void forget(Key key, MemberPoller poller) {
        pollers.remove(key, poller);
    }
}
