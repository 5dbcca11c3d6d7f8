package io.ostraka.command.session;

import io.ostraka.command.dispatch.KnownSessions;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;

/** The sessions seen by this process, with least-recently-used eviction. Thread-safe. */
public final class Sessions implements KnownSessions {
    /** The default session timeout. */
    public static final Duration TIMEOUT = Duration.ofMinutes(30);

    /** The default capacity. */
    public static final int DEFAULT_MAX = 100_000;

    /** The user digest without authentication: the SHA-256 of no bytes. */
    private static final BsonBinary NOBODY =
            new BsonBinary(HexFormat.of().parseHex("e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"));

    private record Use(long nanos, long wallMillis) {}

    private final Clock clock;
    private final Duration timeout;
    private final Map<RawDocument, Use> lastUse;

    public Sessions(int max, Clock clock) {
        this(max, clock, TIMEOUT);
    }

    /** @param timeout how long a session may be left unused */
    public Sessions(int max, Clock clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
        lastUse = new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<RawDocument, Use> eldest) {
                return size() > max;
            }
        };
    }

    public Duration timeout() {
        return timeout;
    }

    @Override
    public synchronized void used(RawDocument lsid) {
        lastUse.put(lsid, new Use(clock.nanos(), clock.wallMillis()));
    }

    /** Removes a session, or returns false if it is unknown. */
    public synchronized boolean end(RawDocument lsid) {
        return lastUse.remove(lsid) != null;
    }

    /** Removes and returns the expired sessions. */
    public synchronized List<RawDocument> expire() {
        List<RawDocument> expired = new ArrayList<>();
        Iterator<Map.Entry<RawDocument, Use>> eldestFirst = lastUse.entrySet().iterator();
        while (eldestFirst.hasNext()) {
            Map.Entry<RawDocument, Use> each = eldestFirst.next();
            if (clock.nanos() - each.getValue().nanos() <= timeout.toNanos()) {
                break;
            }
            expired.add(each.getKey());
            eldestFirst.remove();
        }
        return expired;
    }

    public synchronized List<RawDocument> all() {
        return List.copyOf(lastUse.keySet());
    }

    /** As {@code $listLocalSessions} shows them: {@code {_id: {id, uid}, lastUse}}. */
    public synchronized List<RawDocument> shown() {
        List<RawDocument> shown = new ArrayList<>();
        lastUse.forEach((lsid, use) -> shown.add(new RawBuilder()
                .put("_id", withUser(lsid))
                .put("lastUse", new BsonDateTime(use.wallMillis()))
                .build()));
        return shown;
    }

    /** Returns a session ID with its {@code uid}, which is omitted without authentication. */
    public static RawDocument withUser(RawDocument lsid) {
        RawCursor user = lsid.find("uid");
        return user != null
                ? lsid
                : new RawBuilder().elements(lsid).put("uid", NOBODY).build();
    }

    public synchronized int size() {
        return lastUse.size();
    }
}
