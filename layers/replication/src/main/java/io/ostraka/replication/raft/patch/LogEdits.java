package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/** Changes to the log that Ratis does not make itself. They hold its lock, so that the member's role cannot change meanwhile. */
@NullMarked
public final class LogEdits {
    private LogEdits() {}

    /** Removes a follower's entries from an index on. The result completes when the files have been changed. */
    public static CompletableFuture<Long> truncate(RaftServer.Division division, long index) throws IOException {
        synchronized (division) {
            if (division.getInfo().isLeader() || division.getInfo().isCandidate()) {
                throw new IOException("This member is not a follower");
            }
            return division.getRaftLog().truncate(index);
        }
    }

    /** Appends a leader's commit index to its log. The entry does not reach the state machine. */
    public static void appendCommitIndex(RaftServer.Division division) {
        synchronized (division) {
            if (division.getInfo().isAlive() && division.getInfo().isLeaderReady()) {
                RaftLog log = division.getRaftLog();
                var _ = log.appendMetadata(division.getInfo().getCurrentTerm(), log.getLastCommittedIndex());
            }
        }
    }
}
