package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;

/**
 * Votes on a member that has missed the reconfiguration that made it or the candidate a voter, or that is losing its vote.
 * In Raft only the candidate's configuration counts. Ratis also consults the voter's, which can leave a running majority
 * without a leader.
 */
@NullMarked
public final class OutdatedVoter {
    private OutdatedVoter() {}

    /** Returns a granted vote, or empty to leave the decision to Ratis. */
    public static Optional<RequestVoteReplyProto> vote(
            RaftServer.Division division, RequestVoteRequestProto request, RaftRpcReplyProto.Builder header)
            throws IOException {
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        synchronized (division) { // Ratis's own lock
            DivisionInfo info = division.getInfo();
            boolean bothVote = !info.isListener()
                    && info.getLifeCycleState() == LifeCycle.State.RUNNING
                    && JointConfiguration.isVoter(division, division.getId())
                    && JointConfiguration.isVoter(division, candidate);
            if (bothVote
                    || info.isLeader()
                    || !LifeCycle.States.STARTING_OR_RUNNING.contains(info.getLifeCycleState())) {
                return Optional.empty();
            }
            // If the candidate's log is behind, it is the candidate that has missed a reconfiguration.
            TermIndex last = LastEntry.of(division);
            if (last == null || last.compareTo(TermIndex.valueOf(request.getCandidateLastEntry())) > 0) {
                return Optional.empty();
            }
            if (!request.getPreVote() && !RatisInternals.grantVote(division, request.getCandidateTerm(), candidate)) {
                return Optional.empty();
            }
            return Optional.of(RequestVoteReplyProto.newBuilder()
                    .setServerReply(header.setSuccess(true))
                    .setTerm(info.getCurrentTerm())
                    .setLastEntry(last.toProto())
                    .build());
        }
    }
}
