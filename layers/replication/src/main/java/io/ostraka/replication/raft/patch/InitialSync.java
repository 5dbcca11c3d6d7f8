package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.NullMarked;

/** Corrects how a Ratis leader starts and ends the initial sync of a new member, which Ratis calls staging. */
@NullMarked
public final class InitialSync {
    private InitialSync() {}

    /**
     * Fails a membership change that is waiting for its new member, as Ratis's own timeout would. Until then Ratis rejects
     * handovers and other changes. Returns whether there was such a change.
     */
    public static boolean interrupt(RaftServer.Division division) {
        synchronized (division) {
            try {
                return RatisInternals.failMembershipChange(division);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Ends the initial sync of a member that has been added. Ratis never does so for a non-voter: later additions would wait
     * for that member, and a failed one would stop replication to it.
     */
    public static void finishIfAdded(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
        if (leader.isFollowerBootstrapping(follower) && JointConfiguration.isMember(division, follower.getId())) {
            try {
                RatisInternals.markCaughtUp(follower);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Adds a new member that has acknowledged the whole log as of one round trip ago. Ratis waits for a fixed gap, which a
     * distant member never reaches under steady writes.
     */
    public static void addCaughtUp(LogAppender appender, FollowerInfo follower) throws IOException {
        if (!appender.getLeaderState().isFollowerBootstrapping(follower)) {
            return;
        }
        RaftServer.Division division = appender.getServer();
        synchronized (division) {
            if (appender.isRunning()
                    && follower.hasAttemptedToInstallSnapshot()
                    && follower.getMatchIndex() >= division.getRaftConf().getLogEntryIndex()) {
                RatisInternals.markCaughtUp(follower);
                RatisInternals.continueMembershipChange(appender.getLeaderState());
            }
        }
    }
}
