package io.ostraka.replication.raft.patch;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the entry by which Ratis compares logs in an election. Its own method is not public. */
@NullMarked
public final class LastEntry {
    private LastEntry() {}

    /** Returns the last entry of the log, or of the checkpoint if the log is empty. */
    public static @Nullable TermIndex of(RaftServer.Division division) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        if (last != null) {
            return last;
        }
        SnapshotInfo checkpoint = division.getStateMachine().getLatestSnapshot();
        return checkpoint == null ? null : checkpoint.getTermIndex();
    }
}
