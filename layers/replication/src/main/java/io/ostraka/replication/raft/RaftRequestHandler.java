package io.ostraka.replication.raft;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.thirdparty.com.google.protobuf.AbstractMessage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.NullMarked;

/** Passes other members' requests to Ratis, if this member may act on them. Thread-safe. */
@NullMarked
final class RaftRequestHandler {
    private static final long DECLINE_DELAY_NANOS = 200_000_000;

    private final RaftServer server;
    private final RaftContext context;
    private final MemberRpc rpc;
    private final LeaderMonitor leader;
    private final DemotionGuard demotion = new DemotionGuard();

    RaftRequestHandler(RaftServer server, RaftContext context, LeaderMonitor leader) {
        this.server = server;
        this.context = context;
        this.leader = leader;
        rpc = (MemberRpc) server.getServerRpc();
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
                case RaftMessages.ELECT -> elect(StartLeaderElectionRequestProto.parseFrom(body));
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
        RaftPeerId recipient = RaftPeerId.valueOf(header.getReplyId());
        if (!recipient.equals(server.getId())) {
            throw new IOException("this is member " + server.getId() + ", not " + recipient);
        }
    }

    private RaftServer.Division division(RaftRpcRequestProto header) throws IOException {
        return server.getDivision(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        RequestVoteReplyProto reply = server.requestVote(request);
        var division = division(request.getServerRequest());
        demotion.update(division);
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        if (reply.getShouldShutdown() && DemotionGuard.isNonVoter(division, candidate)) {
            // The candidate has missed its demotion, which Ratis takes for a removal.
            reply = reply.toBuilder().setShouldShutdown(false).build();
        }
        if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
            context.votes()
                    .note(
                            request.getCandidateTerm(),
                            request.getServerRequest().getRequestorId().toStringUtf8());
            rpc.extendFirstElection(context.times().electionMin());
        }
        return reply;
    }

    private AppendEntriesReplyProto append(AppendEntriesRequestProto request, boolean writable) throws IOException {
        checkRecipient(request.getServerRequest());
        if (!writable || !context.files().accepts(request.getEntriesList())) {
            return decline(request);
        }
        AppendEntriesReplyProto reply = store(request);
        demotion.update(division(request.getServerRequest()));
        if (reply.getResult() != AppendEntriesReplyProto.AppendResult.NOT_LEADER) {
            leader.received(request);
        }
        return reply;
    }

    /** Appends entries and waits for the log. Ratis never completes the writes that are queued when it closes a member. */
    private AppendEntriesReplyProto store(AppendEntriesRequestProto request) throws IOException {
        var division = division(request.getServerRequest());
        var reply = ((RaftServerAsynchronousProtocol) division).appendEntriesAsync(request);
        while (true) {
            try {
                return reply.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                if (!division.getInfo().isAlive()) {
                    throw new IOException("This member closed before it stored the entries", e);
                }
            } catch (ExecutionException e) {
                throw IOUtils.toIOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("Interrupted while storing entries", e);
            }
        }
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
                .setServerReply(RaftRpcReplyProto.newBuilder()
                        .setRequestorId(header.getRequestorId())
                        .setReplyId(header.getReplyId())
                        .setRaftGroupId(header.getRaftGroupId())
                        .setCallId(header.getCallId()))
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
            throw new IOException("The disk of this member is full");
        }
        InstallSnapshotReplyProto reply = server.installSnapshot(request);
        demotion.update(division(request.getServerRequest()));
        if (reply.getServerReply().getSuccess()) {
            context.incoming().chunkReceived(request.getSnapshotChunk());
        }
        return reply;
    }

    private AbstractMessage resume(InstallSnapshotRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        return context.incoming().resume(request.getSnapshotChunk());
    }

    StartLeaderElectionReplyProto elect(StartLeaderElectionRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        rpc.checkElectable(); // Otherwise it would end the leader's term and request no votes.
        leader.forget();
        return server.startLeaderElection(request);
    }
}
