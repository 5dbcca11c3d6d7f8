package io.ostraka.replication.raft;

import io.ostraka.core.check.Check;
import org.jspecify.annotations.NullMarked;

/**
 * Ratis's fixed timeouts, in milliseconds. {@link ElectionTimeout} extends them.
 *
 * @param electionMin with {@code electionMax}, the range of the random election timeout
 * @param firstElectionMin with {@code firstElectionMax}, that range before the first leader, so that a group starts fast
 * @param request the least time that a member has for a reply
 * @param stepDown how long a leader that lost its majority does not stand for election
 */
@NullMarked
public record RaftTimes(
        long electionMin, long electionMax, long firstElectionMin, long firstElectionMax, long request, long stepDown) {
    public static final RaftTimes DEFAULT = new RaftTimes(600, 1200, 50, 150, 3000, 1800);

    public RaftTimes {
        Check.that(electionMin > 0 && electionMin < electionMax, "the election timeout is a range");
        Check.that(
                firstElectionMin > 0 && firstElectionMin < firstElectionMax, "the first election timeout is a range");
        Check.that(stepDown >= electionMax, "other members stand for election before a former leader");
    }

    /** Returns the interval between heartbeats. */
    public long heartbeat() {
        return Math.min(250, electionMin / 2);
    }
}
