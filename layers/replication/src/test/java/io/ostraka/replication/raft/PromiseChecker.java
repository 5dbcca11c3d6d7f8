package io.ostraka.replication.raft;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that a restarted member has the term and the entries that its replies promised. A broken promise loses a write
 * only if other faults follow, so this finds its cause in far fewer runs. Thread-safe.
 */
@NullMarked
final class PromiseChecker {
    private final String member;
    private final RunHistory history;
    private long promisedTerm;
    private long promisedIndex;

    /** The latest term whose leader has sent entries or a checkpoint. Only a later leader may replace promised entries. */
    private long leaderTerm;

    /** The term of the last reply that promised entries. */
    private long indexTerm;

    PromiseChecker(String member, RunHistory history) {
        this.member = member;
        this.history = history;
    }

    synchronized void receives(byte[] request) throws IOException {
        if (request[0] == RaftMessages.APPEND) {
            var append = AppendEntriesRequestProto.parseFrom(RaftMessages.body(request));
            if (append.getEntriesCount() > 0) {
                mayTruncateAfter(append.getEntries(0).getIndex() - 1, append.getLeaderTerm());
            }
        } else if (request[0] == RaftMessages.SNAPSHOT) {
            var install = InstallSnapshotRequestProto.parseFrom(RaftMessages.body(request));
            mayTruncateAfter(install.getSnapshotChunk().getTermIndex().getIndex(), install.getLeaderTerm());
        }
    }

    private void mayTruncateAfter(long index, long term) {
        leaderTerm = Math.max(leaderTerm, term);
        if (term > indexTerm) {
            promisedIndex = Math.min(promisedIndex, index);
        }
    }

    synchronized void replied(byte[] request, byte[] reply) throws IOException {
        if (!RaftMessages.isOk(reply)) {
            return;
        }
        switch (request[0]) {
            case RaftMessages.VOTE -> {
                var vote = RequestVoteRequestProto.parseFrom(RaftMessages.body(request));
                var answer = RequestVoteReplyProto.parseFrom(RaftMessages.body(reply));
                if (!vote.getPreVote() && answer.getServerReply().getSuccess()) {
                    promisedTerm = Math.max(promisedTerm, vote.getCandidateTerm());
                }
            }
            case RaftMessages.APPEND -> {
                var append = AppendEntriesRequestProto.parseFrom(RaftMessages.body(request));
                var answer = AppendEntriesReplyProto.parseFrom(RaftMessages.body(reply));
                if (answer.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
                    promise(append.getLeaderTerm(), matchIndex(append, answer));
                }
            }
            case RaftMessages.SNAPSHOT -> {
                var install = InstallSnapshotRequestProto.parseFrom(RaftMessages.body(request));
                var answer = InstallSnapshotReplyProto.parseFrom(RaftMessages.body(reply));
                if (answer.getServerReply().getSuccess()
                        && install.getSnapshotChunk().getDone()) {
                    promise(
                            install.getLeaderTerm(),
                            install.getSnapshotChunk().getTermIndex().getIndex());
                }
            }
            default -> {}
        }
    }

    /** Returns the index that the leader counts toward a commit. */
    private static long matchIndex(AppendEntriesRequestProto append, AppendEntriesReplyProto answer) {
        return append.getEntriesCount() > 0
                ? append.getEntriesList().getLast().getIndex()
                : Math.min(append.getPreviousLog().getIndex(), answer.getFollowerCommit());
    }

    private void promise(long term, long index) {
        if (index > 0) {
            promisedTerm = Math.max(promisedTerm, term);
            if (term >= leaderTerm) {
                indexTerm = term;
                promisedIndex = Math.max(promisedIndex, index);
            }
        }
    }

    /** Checks a member that has started, before it receives a request. */
    synchronized void checkStarted(long term, long lastIndex) {
        if (term < promisedTerm) {
            history.violate("Durability: " + member + " has replied in term " + promisedTerm + ", but restarts in term "
                    + term);
        }
        if (lastIndex < promisedIndex) {
            history.violate("Durability: " + member + " has acknowledged entry " + promisedIndex + " in term "
                    + indexTerm + ", but restarts with a log that ends at " + lastIndex);
        }
    }
}
