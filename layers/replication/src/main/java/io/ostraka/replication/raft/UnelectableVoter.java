package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.LastEntry;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;

/**
 * Votes on a member that cannot win an election. In Ratis, a member vetoes every candidate with a lower priority and no
 * longer log, which would leave the group without a leader.
 */
@NullMarked
final class UnelectableVoter {
    private UnelectableVoter() {}

    /** Votes without regard to priority, and abstains by throwing. Except in a pre-vote, the caller must block appends. */
    static RequestVoteReplyProto vote(
            RaftServer.Division division, RequestVoteRequestProto request, Candidacy candidacy) throws IOException {
        RaftServer server = division.getRaftServer();
        int candidate =
                priority(division, RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
        if (division.getInfo().isLeader()) {
            // A leader's log can still grow. It votes again once the request has ended its term.
            RequestVoteReplyProto reply = server.requestVote(request);
            if (reply.getServerReply().getSuccess() || division.getInfo().isLeader()) {
                return reply;
            }
        }
        TermIndex last = TermIndex.valueOf(request.getCandidateLastEntry());
        TermIndex own = LastEntry.of(division);
        if (candidate > 0 && own != null && own.compareTo(last) > 0) {
            candidacy.recordMissed(own);
        }
        if (candidate < 0 || candidate >= priority(division, division.getId())) {
            return server.requestVote(request);
        }
        var adjusted = request.toBuilder();
        if (last.equals(own)) {
            // Ratis compares priorities only if the logs are equal.
            adjusted.getCandidateLastEntryBuilder().setIndex(last.getIndex() + 1);
        }
        RequestVoteReplyProto reply = server.requestVote(adjusted.build());
        if (!reply.getServerReply().getSuccess() && reply.getTerm() <= request.getCandidateTerm()) {
            throw new IOException("This member abstains, because its rejection would override a majority");
        }
        return reply;
    }

    /** Returns -1 for a member that is not a voter. */
    private static int priority(RaftServer.Division division, RaftPeerId member) {
        RaftPeer peer = division.getRaftConf().getPeer(member);
        return peer == null ? -1 : peer.getPriority();
    }
}
