package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.LastEntry;
import java.io.IOException;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a successor for a leader that won with the longest log, but is frozen or has priority 0. Ratis hands over
 * only to the highest priority, which usually belongs to the primary that failed.
 */
@NullMarked
final class InterimLeader {
    private static final Logger LOG = LoggerFactory.getLogger(InterimLeader.class);

    private final RaftServer.Division division;
    private final ElectionTimeout election;
    private final long intervalNanos;
    private final long term;

    InterimLeader(RaftServer.Division division, ElectionTimeout election, RaftTimes times) {
        this.division = division;
        this.election = election;
        intervalNanos = TimeUnit.MILLISECONDS.toNanos(times.electionMin());
        term = division.getInfo().getCurrentTerm();
    }

    /** Returns when the term has ended, or when this member may be primary itself. */
    void handOver(BooleanSupplier mayBePrimary) {
        while (isLeader() && !mayBePrimary.getAsBoolean()) {
            LockSupport.parkNanos(intervalNanos);
            var silence = election.silence();
            var candidates = division.getRaftConf().getCurrentPeers().stream()
                    .filter(peer -> peer.getPriority() > 0)
                    .filter(peer ->
                            silence.getOrDefault(RaftMember.idOf(peer.getId()), Long.MAX_VALUE) < election.millis())
                    .sorted(Comparator.comparingInt(RaftPeer::getPriority).reversed())
                    .toList();
            for (RaftPeer candidate : candidates) {
                if (!isLeader() || requestElection(candidate)) {
                    break;
                }
            }
        }
    }

    boolean isLeader() {
        var info = division.getInfo();
        return info.isAlive() && info.isLeader() && info.getCurrentTerm() == term;
    }

    /** Returns whether the member has started an election. It declines if it is frozen or has not caught up. */
    private boolean requestElection(RaftPeer member) {
        try {
            TermIndex last = LastEntry.of(division);
            return last != null
                    && division.getRaftServer()
                            .getServerRpc()
                            .startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                                    .setServerRequest(RaftMessages.header(
                                            division.getMemberId().getGroupId(), division.getId(), member.getId()))
                                    .setLeaderLastEntry(last.toProto())
                                    .build())
                            .getServerReply()
                            .getSuccess();
        } catch (IOException | RuntimeException e) {
            LOG.debug("{} cannot take over", member.getId(), e);
            return false;
        }
    }
}
