package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.NullMarked;

/** The election timeout in effect: the configured one, or one that the leader derives from each link's delay. Thread-safe. */
@NullMarked
final class ElectionTimeout {
    private static final long MAX_ADAPTIVE_MILLIS = 10_000;

    private static final long BYTES_PER_MILLI = 32 << 10;
    private static final long LARGE_WRITE_NANOS = 60_000_000_000L;

    private record LargeWrite(long millis, long untilNanos) {}

    private final RaftTimes times;
    private final Clock clock;
    private final Map<RaftPeerId, LinkDelay> followers = new ConcurrentHashMap<>();
    private volatile long configuredMillis;
    private volatile long fromLeaderMillis;
    private volatile long tickNanos;
    private volatile long recoveredNanos;
    private volatile LargeWrite largeWrite = new LargeWrite(0, 0);

    ElectionTimeout(RaftTimes times, Clock clock) {
        this.times = times;
        this.clock = clock;
        tickNanos = clock.nanos();
        recoveredNanos = tickNanos;
    }

    /** Records that this process is running. One thread calls it several times per timeout. */
    void tick() {
        long now = clock.nanos();
        if (isTickOverdue(now)) {
            recoveredNanos = now + TimeUnit.MILLISECONDS.toNanos(times.electionMin());
        }
        tickNanos = now;
    }

    private boolean isTickOverdue(long now) {
        return TimeUnit.NANOSECONDS.toMillis(now - tickNanos) > times.electionMin();
    }

    /** Returns how long a leader waits for a follower. A leader that has just been paused has sent nothing to reply to. */
    long leaderMillis(LinkDelay link) {
        long now = clock.nanos();
        return isTickOverdue(now) || recoveredNanos - now > 0 ? effective(MAX_ADAPTIVE_MILLIS) : millis(link);
    }

    /** Extends the adaptive timeout for a minute. While a thread copies a large array, a garbage collection stops all others. */
    void expect(long bytes) {
        long millis = bytes / BYTES_PER_MILLI;
        if (millis > times.electionMin() && millis >= largeWriteMillis()) {
            largeWrite = new LargeWrite(millis, clock.nanos() + LARGE_WRITE_NANOS);
        }
    }

    private long largeWriteMillis() {
        LargeWrite last = largeWrite;
        return last.untilNanos() - clock.nanos() > 0 ? last.millis() : 0;
    }

    /** Sets a fixed timeout, or with 0 the adaptive one. */
    void configure(long millis) {
        configuredMillis = millis;
    }

    boolean isAdaptive() {
        return configuredMillis == 0;
    }

    void receivedFromLeader(long millis) {
        fromLeaderMillis = millis;
    }

    void add(RaftPeerId follower, LinkDelay delay) {
        followers.put(follower, delay);
    }

    void remove(RaftPeerId follower, LinkDelay delay) {
        followers.remove(follower, delay);
    }

    /** Returns a follower's own timeout, or on the leader the longest of its followers'. */
    long millis() {
        long longest = 0;
        for (LinkDelay link : followers.values()) {
            longest = Math.max(longest, millis(link));
        }
        return longest > 0 ? longest : effective(fromLeaderMillis);
    }

    long millis(LinkDelay link) {
        return effective(link.toleranceMillis() + largeWriteMillis());
    }

    private long effective(long adaptive) {
        long configured = configuredMillis;
        return Math.max(times.electionMin(), configured > 0 ? configured : Math.min(adaptive, MAX_ADAPTIVE_MILLIS));
    }

    /** Returns how long to wait for a member's reply to a small request. */
    long requestMillis(RaftPeerId member) {
        LinkDelay link = followers.get(member);
        return times.request() + (link == null ? 0 : Math.min(link.toleranceMillis(), MAX_ADAPTIVE_MILLIS));
    }

    /** Returns the milliseconds since each follower's last reply. Ratis's own figure omits the extended timeout. */
    Map<UUID, Long> silence() {
        Map<UUID, Long> silence = new HashMap<>();
        followers.forEach((id, link) -> silence.put(RaftMember.idOf(id), link.silenceMillis(clock.nanos())));
        return silence;
    }

    /** Returns the round trip to the most distant follower. */
    long roundTripNanos() {
        long longest = 0;
        for (LinkDelay link : followers.values()) {
            longest = Math.max(longest, link.roundTripNanos());
        }
        return longest;
    }
}
