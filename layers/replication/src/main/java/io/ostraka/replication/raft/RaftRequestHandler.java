package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.DemotionGuard;
import io.ostraka.replication.raft.patch.JointConfiguration;
import io.ostraka.replication.raft.patch.LastEntry;
import io.ostraka.replication.raft.patch.OutdatedVoter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.AbstractMessage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.NullMarked;

/** Passes other members' requests to Ratis, if this member may act on them. Thread-safe. */
@NullMarked
final class RaftRequestHandler {
    private static final long DECLINE_DELAY_NANOS = 200_000_000;

    private final RaftServer server;
    private final RaftContext context;
    private final MemberRpc rpc;
    private final LeaderMonitor leader;
    private final StalledHandover handover;
    private final DemotionGuard demotion = new DemotionGuard();

    private final AppendHandler appends;
    private final CheckpointHandler checkpoints;
    private volatile Set<UUID> configuredMembers = Set.of();

    RaftRequestHandler(
            RaftServer server,
            RaftContext context,
            LeaderMonitor leader,
            Path directory,
            Consumer<Throwable> onFailure) {
        this.server = server;
        this.context = context;
        this.leader = leader;
        Divergence divergence = new Divergence(directory, context.transport()::keepsEntriesOf, onFailure);
        appends = new AppendHandler(context.gate(), context.files().directory(), divergence);
        checkpoints = new CheckpointHandler(context.gate(), context.files().directory(), divergence, onFailure);
        handover = new StalledHandover(context);
        rpc = (MemberRpc) server.getServerRpc();
    }

    void setConfiguredMembers(Collection<UUID> members) {
        configuredMembers = Set.copyOf(members);
    }

    /** Returns the reply, which also carries any error. */
    byte[] handle(byte[] request) {
        boolean writable = context.files().beginWrite();
        try {
            ByteString body = RaftMessages.body(request);
            if (!writable && request[0] != RaftMessages.APPEND) {
                throw new IOException("This member is locked by fsyncLock");
            }
            AbstractMessage reply = switch (request[0]) {
                case RaftMessages.VOTE -> vote(RequestVoteRequestProto.parseFrom(body));
                case RaftMessages.APPEND -> append(AppendEntriesRequestProto.parseFrom(body), writable);
                case RaftMessages.SNAPSHOT -> install(InstallSnapshotRequestProto.parseFrom(body));
                case RaftMessages.ELECT -> takeOver(StartLeaderElectionRequestProto.parseFrom(body));
                case RaftMessages.RESUME -> resume(InstallSnapshotRequestProto.parseFrom(body));
                default -> throw new IOException("Unknown Raft request type " + request[0]);
            };
            return RaftMessages.encode(RaftMessages.OK, reply);
        } catch (IOException | RuntimeException failed) {
            return RaftMessages.failure(failed);
        } finally {
            if (writable) {
                context.files().endWrite();
            }
        }
    }

    /** After members have exchanged addresses, Ratis would count one member's reply for another. */
    private void checkRecipient(RaftRpcRequestProto header) throws IOException {
        if (!header.getReplyId().equals(server.getId().toByteString())) {
            RaftPeerId recipient = RaftPeerId.valueOf(header.getReplyId());
            throw new IOException(RaftMessages.WRONG_RECIPIENT + server.getId() + ", not " + recipient);
        }
    }

    private RaftServer.Division division(RaftRpcRequestProto header) throws IOException {
        return server.getDivision(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        var division = division(request.getServerRequest());
        rpc.checkCandidate(request);
        RequestVoteReplyProto reply = request.getPreVote()
                ? context.gate().withSyncedTerm(() -> decideVote(request))
                : context.gate().withSyncedLog(division.getRaftLog(), () -> decideVote(request));
        demotion.update(division);
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        if (reply.getShouldShutdown()
                && (DemotionGuard.isNonVoter(division, candidate)
                        || configuredMembers.contains(RaftMember.idOf(candidate)))) {
            // The candidate has missed its demotion, which Ratis takes for a removal, or is being added again.
            reply = reply.toBuilder().setShouldShutdown(false).build();
        }
        if (reply.getServerReply().getSuccess()) {
            rpc.recordGranted(request);
        }
        if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
            context.votes()
                    .note(
                            request.getCandidateTerm(),
                            request.getServerRequest().getRequestorId().toStringUtf8());
            rpc.extendFirstElection(context.times().electionMin());
        }
        if (request.getPreVote()
                && !reply.getServerReply().getSuccess()
                && leader.isInterim(division)
                && handover.recordPreVote(division, candidate)) {
            replaceInterimLeader(division);
        }
        return reply;
    }

    /** Starts an election as if the leader had handed over. Ratis ignores this once the term of the last entry has ended. */
    void replaceInterimLeader(RaftServer.Division division) throws IOException {
        RaftPeerId interim = division.getInfo().getLeaderId();
        var last = LastEntry.of(division);
        if (interim != null
                && last != null
                && leader.isInterim(division)
                && context.candidacy().canLead()
                && !rpc.isIsolated(division)) {
            var _ = startElection(StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(
                            RaftMessages.header(division.getMemberId().getGroupId(), interim, division.getId()))
                    .setLeaderLastEntry(last.toProto())
                    .build());
        }
    }

    private RequestVoteReplyProto decideVote(RequestVoteRequestProto request) throws IOException {
        var division = division(request.getServerRequest());
        if (leader.hasTimedOut()) {
            JointConfiguration.activateNewVoter(division);
            Optional<RequestVoteReplyProto> granted =
                    OutdatedVoter.vote(division, request, RaftMessages.replyTo(request.getServerRequest()));
            if (granted.isPresent()) {
                return granted.get();
            }
        }
        return server.requestVote(request);
    }

    boolean canWinElection(RaftServer.Division division) {
        return rpc.canWinElection(division);
    }

    private AppendEntriesReplyProto append(AppendEntriesRequestProto request, boolean writable) throws IOException {
        checkRecipient(request.getServerRequest());
        var division = division(request.getServerRequest());
        long applied = division.getInfo().getLastAppliedIndex();
        long committed = division.getRaftLog().getLastCommittedIndex();
        if (!writable || !context.files().accepts(request.getEntriesList(), applied, committed)) {
            return decline(request);
        }
        AppendEntriesReplyProto reply = appends.append(division, request);
        demotion.update(division);
        if (reply.getResult() != AppendEntriesReplyProto.AppendResult.NOT_LEADER) {
            leader.received(request);
            context.candidacy().recordLeader();
        }
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS && request.getEntriesCount() > 0) {
            context.incoming().entriesStored(request.getLeaderTerm());
        }
        return reply;
    }

    /**
     * Stores nothing, and asks for the same entries again. Unlike an error, this reply keeps the primary in office and
     * makes it retain its log.
     */
    private AppendEntriesReplyProto decline(AppendEntriesRequestProto request) throws IOException {
        RaftRpcRequestProto header = request.getServerRequest();
        var division = division(header);
        if (request.getLeaderTerm() < division.getInfo().getCurrentTerm()) {
            throw new IOException("Term " + request.getLeaderTerm() + " has ended");
        }
        LockSupport.parkNanos(DECLINE_DELAY_NANOS); // The primary retries at once.
        long committed = division.getRaftLog().getLastCommittedIndex();
        return AppendEntriesReplyProto.newBuilder()
                .setServerReply(RaftMessages.replyTo(header))
                .setTerm(request.getLeaderTerm())
                .setResult(AppendEntriesReplyProto.AppendResult.INCONSISTENCY)
                .setNextIndex(committed + 1)
                .setFollowerCommit(committed)
                .setMatchIndex(-1)
                .build();
    }

    private InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        if (!context.files().acceptsEntries()) {
            context.files().recordRejectedCheckpoint();
            context.incoming().chunkRejected(request.getSnapshotChunk());
            throw new IOException("The disk of this member is full");
        }
        var division = division(request.getServerRequest());
        InstallSnapshotReplyProto reply = checkpoints.install(division, request);
        demotion.update(division);
        if (reply.getServerReply().getSuccess()) {
            if (request.getSnapshotChunk().getRequestIndex() == 0) {
                context.incoming().startedIn(request.getLeaderTerm(), request.getSnapshotChunk());
            }
            context.incoming().chunkReceived(request.getSnapshotChunk());
        }
        return reply;
    }

    /** Waits for the current checkpoint chunk and rejects later ones. */
    void stopInstalling() {
        checkpoints.close();
    }

    private AbstractMessage resume(InstallSnapshotRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        return context.incoming().resume(request.getSnapshotChunk());
    }

    private StartLeaderElectionReplyProto takeOver(StartLeaderElectionRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        rpc.checkElectable();
        if (!canWinElection(division(request.getServerRequest()))) {
            throw new IOException("This member cannot connect to a majority");
        }
        return elect(request);
    }

    StartLeaderElectionReplyProto elect(StartLeaderElectionRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        rpc.checkElectable(); // Otherwise it would end the leader's term and request no votes.
        return startElection(request);
    }

    private StartLeaderElectionReplyProto startElection(StartLeaderElectionRequestProto request) throws IOException {
        leader.forget();
        return context.gate()
                .withSyncedLog(
                        division(request.getServerRequest()).getRaftLog(), () -> server.startLeaderElection(request));
    }
}
