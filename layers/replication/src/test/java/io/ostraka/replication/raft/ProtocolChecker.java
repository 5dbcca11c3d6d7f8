package io.ostraka.replication.raft;

import io.ostraka.replication.raft.RunHistory.Count;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.jspecify.annotations.NullMarked;

/**
 * Checks election safety and log matching in the members' messages and logs. Logs match if a term and an index always
 * name the same entry, with the same predecessor. Thread-safe.
 */
@NullMarked
final class ProtocolChecker {
    private record Ballot(String voter, long term) {}

    private final RunHistory history;
    private final Map<Long, String> leaders = new HashMap<>();
    private final Map<Ballot, String> votes = new HashMap<>();
    private final Map<TermIndex, Long> previousTerms = new HashMap<>();
    private final Map<TermIndex, Integer> hashes = new HashMap<>();

    ProtocolChecker(RunHistory history) {
        this.history = history;
    }

    void requested(String sender, byte[] request) throws IOException {
        switch (request[0]) {
            case RaftMessages.VOTE -> {
                var vote = RequestVoteRequestProto.parseFrom(RaftMessages.body(request));
                if (!vote.getPreVote()) {
                    voted(sender, vote.getCandidateTerm(), sender);
                }
            }
            case RaftMessages.APPEND -> sent(sender, AppendEntriesRequestProto.parseFrom(RaftMessages.body(request)));
            case RaftMessages.SNAPSHOT ->
                leads(
                        sender,
                        InstallSnapshotRequestProto.parseFrom(RaftMessages.body(request))
                                .getLeaderTerm());
            default -> {}
        }
    }

    void replied(String sender, byte[] request, byte[] reply) throws IOException {
        if (RaftMessages.isOk(reply) && request[0] == RaftMessages.VOTE) {
            var vote = RequestVoteRequestProto.parseFrom(RaftMessages.body(request));
            var answer = RequestVoteReplyProto.parseFrom(RaftMessages.body(reply));
            if (!vote.getPreVote() && answer.getServerReply().getSuccess()) {
                UUID candidate =
                        UUID.fromString(vote.getServerRequest().getRequestorId().toStringUtf8());
                voted(sender, vote.getCandidateTerm(), SeededMember.nameOf(candidate));
            }
        }
    }

    synchronized void leads(String member, long term) {
        String other = leaders.putIfAbsent(term, member);
        if (other == null) {
            history.record(member + " leads term " + term);
            history.count(Count.ELECTIONS, 1);
        } else if (!other.equals(member)) {
            history.violate("Election safety: " + other + " and " + member + " both lead term " + term);
        }
    }

    private synchronized void voted(String voter, long term, String candidate) {

        String other = votes.putIfAbsent(new Ballot(voter, term), candidate);
        if (other != null && !other.equals(candidate)) {
            history.violate(
                    "Election safety: " + voter + " has voted for " + other + " and " + candidate + " in term " + term);
        }
    }

    private synchronized void sent(String leader, AppendEntriesRequestProto request) {
        leads(leader, request.getLeaderTerm());
        long previous = request.hasPreviousLog() ? request.getPreviousLog().getTerm() : -1;
        for (LogEntryProto entry : request.getEntriesList()) {
            TermIndex at = TermIndex.valueOf(entry);
            int hash = entry.toByteString().hashCode();
            if (hashes.computeIfAbsent(at, _ -> hash) != hash) {
                history.violate("Log matching: " + leader + " has sent other contents for entry " + at);
            }
            if (previous >= 0) {
                follows(leader, at, previous);
            }
            previous = entry.getTerm();
        }
    }

    synchronized void checkLog(String member, LogEntryHeader[] log) {
        for (int i = 1; i < log.length; i++) {
            follows(member, log[i].getTermIndex(), log[i - 1].getTerm());
        }
    }

    private void follows(String member, TermIndex entry, long previousTerm) {
        long known = previousTerms.computeIfAbsent(entry, _ -> previousTerm);
        if (known != previousTerm) {
            history.violate("Log matching: entry " + entry + " follows one of term " + previousTerm + " on " + member
                    + ", and one of term " + known + " elsewhere");
        }
    }
}
