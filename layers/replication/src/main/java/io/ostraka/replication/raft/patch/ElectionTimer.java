package io.ostraka.replication.raft.patch;

import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/** Controls the timers of Ratis's elections. */
@NullMarked
public final class ElectionTimer {
    private ElectionTimer() {}

    /**
     * Extends a candidate's next rounds. Only the timeout of Ratis's first election can change at run time, so the candidate
     * returns to it after {@code raiseFirstTimeout} has run.
     */
    public static void extendElection(RaftServer.Division division, Runnable raiseFirstTimeout) {
        synchronized (division) {
            if (division.getInfo().isCandidate()) {
                raiseFirstTimeout.run();
                RatisInternals.useFirstElectionTimeout(division);
            }
        }
    }

    /** Stops a non-voter's unused timer. To promote it, Ratis would wait for that thread while holding a lock that it needs. */
    public static void prepareForPromotion(RaftServer.Division division) throws IOException {
        synchronized (division) {
            if (division.getInfo().isListener()) {
                RatisInternals.stopElectionTimer(division);
            }
        }
    }
}
