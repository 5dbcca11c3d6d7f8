package io.ostraka.replication.raft;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/**
 * Detects on a follower that an interim leader cannot reach an electable member, which keeps requesting pre-votes.
 * There is no primary until a member that reaches both replaces that leader. Thread-safe.
 */
@NullMarked
final class StalledHandover {
    /** The election timeouts that the leader has to contact a member that has just started. */
    private static final int GRACE_TIMEOUTS = 3;

    private final RaftContext context;
    private long term = -1;
    private long firstRequestNanos;

    StalledHandover(RaftContext context) {
        this.context = context;
    }

    /** Records a pre-vote request under an interim leader, and returns whether this member should start an election. */
    boolean recordPreVote(RaftServer.Division division, RaftPeerId candidate) {
        var info = division.getInfo();

        return info.isFollower()
                && context.candidacy().hasPriority(division, candidate)
                && isOverdue(info.getCurrentTerm());
    }

    private synchronized boolean isOverdue(long currentTerm) {
        long now = context.clock().nanos();
        if (term != currentTerm) {
            term = currentTerm;
            firstRequestNanos = now;
        }
        return TimeUnit.NANOSECONDS.toMillis(now - firstRequestNanos) / GRACE_TIMEOUTS
                >= context.election().millis();
    }
}
