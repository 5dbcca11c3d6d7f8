package io.ostraka.command.session;

import io.ostraka.command.dispatch.KnownSessions;
import io.ostraka.command.dispatch.SessionIds;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.bson.BsonDateTime;

/** The sessions seen by this process, with least-recently-used eviction. Thread-safe. */
public final class Sessions implements KnownSessions {
    /** The default session timeout. */
    public static final Duration TIMEOUT = Duration.ofMinutes(30);

    /** The default capacity. */
    public static final int DEFAULT_MAX = 100_000;

    /** A session keeps its position in the queue for this long, so that most requests take no lock. */
    private static final long REQUEUE_NANOS = 1_000_000_000;

    private record Use(long nanos, long wallMillis, long queuedNanos) {}

    private final Clock clock;
    private final Duration timeout;
    private final LongSupplier max;
    private final Map<RawDocument, Use> lastUse = new ConcurrentHashMap<>();

    /** The same sessions, least recently used first. */
    private final SequencedSet<RawDocument> queue = new LinkedHashSet<>();

    public Sessions(int max, Clock clock) {
        this(max, clock, TIMEOUT);
    }

    /** @param timeout how long a session may be left unused */
    public Sessions(int max, Clock clock, Duration timeout) {
        this(() -> max, clock, timeout);
    }

    /** Creates sessions whose capacity can change. */
    public Sessions(LongSupplier max, Clock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
        this.max = max;
    }

    public Duration timeout() {
        return timeout;
    }

    @Override
    public void used(RawDocument lsid) {
        long now = clock.nanos();
        Use last = lastUse.get(lsid);
        if (last == null
                || now - last.queuedNanos() >= REQUEUE_NANOS
                || lastUse.size() >= max.getAsLong()
                || !lastUse.replace(lsid, last, new Use(now, clock.wallMillis(), last.queuedNanos()))) {
            requeue(lsid);
        }
    }

    private synchronized void requeue(RawDocument lsid) {
        long now = clock.nanos();
        lastUse.put(lsid, new Use(now, clock.wallMillis(), now));
        queue.addLast(lsid);
        while (queue.size() > max.getAsLong()) {
            lastUse.remove(queue.removeFirst());
        }
    }

    /** Removes a session, or returns false if it is unknown. */
    public synchronized boolean end(RawDocument lsid) {
        queue.remove(lsid);
        return lastUse.remove(lsid) != null;
    }

    /** Removes and returns the expired sessions. */
    public synchronized List<RawDocument> expire() {
        List<RawDocument> expired = new ArrayList<>();
        while (!queue.isEmpty() && clock.nanos() - lastUse.get(queue.getFirst()).nanos() > timeout.toNanos()) {
            expired.add(queue.removeFirst());
            lastUse.remove(expired.getLast());
        }
        return expired;
    }

    public synchronized List<RawDocument> all() {
        return List.copyOf(queue);
    }

    /** As {@code $listLocalSessions} shows them: {@code {_id: {id, uid}, lastUse}}. */
    public synchronized List<RawDocument> shown() {
        List<RawDocument> shown = new ArrayList<>();
        queue.forEach(lsid -> shown.add(new RawBuilder()
                .put("_id", SessionIds.withUser(lsid))
                .put("lastUse", new BsonDateTime(lastUse.get(lsid).wallMillis()))
                .build()));
        return shown;
    }

    public synchronized int size() {
        return lastUse.size();
    }
}
