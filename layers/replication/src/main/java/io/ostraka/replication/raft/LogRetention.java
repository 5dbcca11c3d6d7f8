package io.ostraka.replication.raft;

import io.ostraka.core.file.Volume;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much of the Raft log is kept before its base. A follower that is syncing or catching up holds the log
 * for as long as disk and heap allow. An unreachable follower holds at most {@link RaftLimits#keptBytes}. Thread-safe.
 */
@NullMarked
final class LogRetention {
    /** A follower counts as reachable for this long after a reply, and as a follower for this long after a request. */
    private static final long CONTACT_NANOS = TimeUnit.SECONDS.toNanos(90);

    /** A follower that replies but stores nothing for this long is stalled, as on a full disk or under fsyncLock. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(90);

    /** Lets a member catch up after a restart. Its disk is probably as full as this one, with no room for a checkpoint. */
    private static final long LOW_DISK_SEGMENTS = 2;

    private enum State {
        SYNCING,
        REPLICATING,
        UNREACHABLE
    }

    private record Follower(State state, long matchIndex, long contactNanos, long progressNanos) {}

    private final Path group;
    private final RaftLimits limits;
    private final Clock clock;
    private final Map<String, Follower> followers = new ConcurrentHashMap<>();
    private volatile boolean diskLow;
    private volatile long unwantedBefore = Long.MIN_VALUE;

    LogRetention(Path group, RaftLimits limits, Clock clock) {
        this.group = group;
        this.limits = limits;
        this.clock = clock;
    }

    /** Records that a follower accepted part of the checkpoint at {@code index}. */
    void syncing(String follower, long index) {
        followers.compute(follower, (_, known) -> contacted(known, State.SYNCING, index));
    }

    /** Records that a follower's log ends at {@code index}. */
    void replicating(String follower, long index) {
        followers.compute(follower, (_, known) -> contacted(known, State.REPLICATING, index));
    }

    /** Records a failed request. Completed syncs are expensive to repeat, so they survive a short outage. */
    void unreachable(String follower, long index) {
        followers.compute(
                follower,
                (_, known) -> known != null && known.state() == State.SYNCING && isRecent(known)
                        ? known
                        : contacted(known, State.UNREACHABLE, known == null ? index : known.matchIndex()));
    }

    private Follower contacted(@Nullable Follower known, State state, long index) {
        long now = clock.nanos();
        long progress =
                known != null && known.state() == state && known.matchIndex() == index ? known.progressNanos() : now;
        return new Follower(state, index, now, progress);
    }

    /** Holding the log for a stalled follower would keep the primary below its disk reserve, where it rejects writes. */
    private State effectiveState(Follower follower) {
        boolean stalled =
                follower.state() == State.REPLICATING && clock.nanos() - follower.progressNanos() >= STALL_NANOS;
        return stalled && diskLow ? State.UNREACHABLE : follower.state();
    }

    /** While disk space is low, unreachable and stalled followers hold only {@link #LOW_DISK_SEGMENTS}. */
    void setDiskLow(boolean low) {
        diskLow = low;
    }

    /** Keeps the entries before an index only for a follower that needs them. */
    void discardBefore(long index) {
        unwantedBefore = index;
    }

    private boolean isRecent(Follower follower) {
        return clock.nanos() - follower.contactNanos() < CONTACT_NANOS;
    }

    /** Returns the last index that may be removed from the log. */
    long truncationIndex(long baseIndex) throws IOException {
        long wanted = oldestIndex(State.UNREACHABLE, Math.max(unwantedBefore, baseIndex - limits.keptEntries()));
        long keepFrom = oldestIndex(State.REPLICATING, Math.max(wanted, keptFloor()));
        keepFrom = oldestIndex(State.SYNCING, keepFrom);
        return Math.min(baseIndex, Math.max(keepFrom, resourceFloor(baseIndex))) - 1;
    }

    private long keptFloor() throws IOException {
        return floor(
                diskLow
                        ? Math.min(limits.keptBytesPerMember(), LOW_DISK_SEGMENTS * limits.segmentBytes())
                        : limits.keptBytesPerMember());
    }

    /** Returns the first index that the limits on disk space allow to keep for an unreachable follower. */
    long diskFloor() throws IOException {
        return Math.max(keptFloor(), freeSpaceFloor());
    }

    private long oldestIndex(State state, long atMost) {
        followers.values().removeIf(follower -> !isRecent(follower));
        return followers.values().stream()
                .filter(follower -> effectiveState(follower) == state)
                .mapToLong(Follower::matchIndex)
                .reduce(atMost, Math::min);
    }

    private long resourceFloor(long index) throws IOException {
        return Math.max(index - RaftLimits.maxEntries(), freeSpaceFloor());
    }

    /** The logs of all members may grow until they are as large as the remaining free disk space. */
    private long freeSpaceFloor() throws IOException {
        return floor(Volume.freeBytes(group) / SharedJvm.members());
    }

    /** Returns the first index of the newest segments that hold {@code bytes}, or 0 if the log is smaller. */
    private long floor(long bytes) throws IOException {
        long total = 0;
        for (SegmentFile segment : SegmentFile.list(group).reversed()) {
            total += segment.path().toFile().length();
            if (total > bytes) {
                return segment.first();
            }
        }
        return 0;
    }
}
