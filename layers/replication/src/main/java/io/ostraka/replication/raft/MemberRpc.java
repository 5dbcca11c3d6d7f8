package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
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
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.AbstractMessage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis's calls between servers, as bytes over a {@link RaftTransport}. It listens nowhere itself.
 *
 * <pre>
 * request: kind(1) protobuf      answer: 0 protobuf, or 1 and a text
 * </pre>
 */
final class MemberRpc implements RaftServerRpc {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRpc.class);
    private static final long CHECKPOINT_RETRY_NANOS = 250_000_000;
    private static final long DECLINE_DELAY_NANOS = 200_000_000;
    private static final byte VOTE = 1;
    private static final byte APPEND = 2;
    private static final byte SNAPSHOT = 3;
    private static final byte ELECT = 4;
    static final byte OK = 0;
    private static final byte FAILED = 1;

    private final RaftServer server;
    private final RaftTransport transport;
    private final long timeoutMillis;
    private final BooleanSupplier frozen;
    private final Votes votes;
    private final LogRetention retention;
    private final IncomingCheckpoint incoming;
    private final RaftFiles files;
    private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();

    /**
     * @param frozen whether this member asks for no votes now
     * @param votes told of each vote before it leaves, its own among them
     */
    MemberRpc(
            RaftServer server,
            RaftTransport transport,
            long timeoutMillis,
            BooleanSupplier frozen,
            Votes votes,
            LogRetention retention,
            IncomingCheckpoint incoming,
            RaftFiles files) {
        this.files = files;
        this.retention = retention;
        this.incoming = incoming;
        this.server = server;
        this.transport = transport;
        this.timeoutMillis = timeoutMillis;
        this.frozen = frozen;
        this.votes = votes;
    }

    @Override
    public RpcType getRpcType() {
        return new MemberRpcType();
    }

    @Override
    public void start() {
        // The process listens already.
    }

    @Override
    public void close() {
        // Nothing was opened.
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return InetSocketAddress.createUnresolved("member", 1); // nobody dials it: addresses stand in the configuration
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        peers.forEach(peer -> addresses.put(peer.getId(), peer.getAddress()));
    }

    @Override
    public void handleException(RaftPeerId member, Exception failed, boolean reconnect) {
        // The client below connects again by itself.
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        // Not by Ratis's own pause: a member whose time runs out under it stays a candidate that never asks again,
        // also when it alone has the newest log and nobody else can be elected.
        checkStands();
        if (!request.getPreVote()) {
            votes.note(request.getCandidateTerm(), server.getId().toString());
        }
        return RequestVoteReplyProto.parseFrom(call(VOTE, request.getServerRequest(), request));
    }

    private void checkStands() throws IOException {
        if (frozen.getAsBoolean()) {
            throw new IOException("This member is not currently electable");
        }
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        String follower = request.getServerRequest().getReplyId().toStringUtf8();
        try {
            var reply = AppendEntriesReplyProto.parseFrom(call(APPEND, request.getServerRequest(), request));
            retention.replicating(follower, reply.getNextIndex() - 1);
            return reply;
        } catch (IOException e) {
            retention.unreachable(follower, request.getPreviousLog().getIndex());
            throw e;
        }
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        String follower = request.getServerRequest().getReplyId().toStringUtf8();
        var chunk = request.getSnapshotChunk();
        try {
            files.verifyOutgoing(chunk);
            var reply = InstallSnapshotReplyProto.parseFrom(call(SNAPSHOT, request.getServerRequest(), request));
            retention.syncing(follower, chunk.getTermIndex().getIndex());
            if (chunk.getRequestIndex() == 0) {
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_027,
                        "Sending the checkpoint at index {index} to member {follower}",
                        chunk.getTermIndex().getIndex(),
                        follower);
            }
            return reply;
        } catch (IOException e) {
            if (chunk.getRequestIndex() > 0) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_026,
                        "Sending a checkpoint to member {follower} failed and will restart: {reason}",
                        follower,
                        e.getMessage());
            }
            LockSupport.parkNanos(
                    CHECKPOINT_RETRY_NANOS); // Ratis would reread and resend the first chunk in a busy loop.
            throw e;
        }
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return StartLeaderElectionReplyProto.parseFrom(call(ELECT, request.getServerRequest(), request));
    }

    private ByteString call(byte kind, RaftRpcRequestProto header, AbstractMessage request) throws IOException {
        RaftPeerId to = RaftPeerId.valueOf(header.getReplyId());
        String address = addresses.get(to);
        if (address == null) {
            throw new IOException("member " + to + " has no known address");
        }
        byte[] bytes = new byte[1 + request.getSerializedSize()];
        bytes[0] = kind;
        request.writeTo(CodedOutputStream.newInstance(bytes, 1, bytes.length - 1));
        byte[] answer = transport.call(
                RaftMember.idOf(to),
                address,
                bytes,
                kind == SNAPSHOT ? RaftConfig.CHECKPOINT_CHUNK_TIMEOUT_MILLIS : timeoutMillis);
        if (!RaftGroup.isAnswer(answer)) {
            String why = answer.length == 0
                    ? "an empty answer"
                    : new String(answer, 1, answer.length - 1, StandardCharsets.UTF_8);
            throw new IOException(address + " answered: " + why);
        }
        return ByteString.copyFrom(answer, 1, answer.length - 1);
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RequestVoteReplyProto reply = server.requestVote(request);
        if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
            votes.note(
                    request.getCandidateTerm(),
                    RaftPeerId.valueOf(request.getServerRequest().getRequestorId())
                            .toString());
        }
        return reply;
    }

    /**
     * A member may be found where another one was, as after their addresses were exchanged. Ratis takes the answer for the other's:
     * what one member has on its disk would count for two.
     */
    private void checkMeant(RaftRpcRequestProto header) throws IOException {
        RaftPeerId meant = RaftPeerId.valueOf(header.getReplyId());
        if (!meant.equals(server.getId())) {
            throw new IOException("this is member " + server.getId() + ", not " + meant);
        }
    }

    /**
     * Stores nothing, and asks for the same entries again. Unlike an error, this reply keeps the primary in office and
     * makes it retain its log.
     */
    private AppendEntriesReplyProto decline(AppendEntriesRequestProto request) throws IOException {
        RaftRpcRequestProto header = request.getServerRequest();
        var division =
                server.getDivision(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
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

    /** Answers a call of another member. Never throws: what went wrong is in the answer. */
    byte[] answer(byte[] request) {
        boolean writable = files.beginWrite();
        try {
            if (request.length == 0) {
                throw new IOException("an empty request");
            }
            if (!writable && request[0] != APPEND) {
                throw new IOException("This member is locked by fsyncLock");
            }
            if (request[0] == SNAPSHOT && !files.acceptsEntries()) {
                throw new IOException("The disk of this member is full");
            }
            ByteString body = ByteString.copyFrom(request, 1, request.length - 1);
            AbstractMessage reply = switch (request[0]) {
                case VOTE -> {
                    RequestVoteRequestProto vote = RequestVoteRequestProto.parseFrom(body);
                    checkMeant(vote.getServerRequest());
                    yield vote(vote);
                }
                case APPEND -> {
                    AppendEntriesRequestProto append = AppendEntriesRequestProto.parseFrom(body);
                    checkMeant(append.getServerRequest());
                    yield writable && files.accepts(append.getEntriesList())
                            ? server.appendEntries(append)
                            : decline(append);
                }
                case SNAPSHOT -> {
                    InstallSnapshotRequestProto snapshot = InstallSnapshotRequestProto.parseFrom(body);
                    checkMeant(snapshot.getServerRequest());
                    InstallSnapshotReplyProto installed = server.installSnapshot(snapshot);
                    if (installed.getServerReply().getSuccess()) {
                        incoming.chunkReceived(snapshot.getSnapshotChunk());
                    }
                    yield installed;
                }
                case ELECT -> {
                    StartLeaderElectionRequestProto elect = StartLeaderElectionRequestProto.parseFrom(body);
                    checkMeant(elect.getServerRequest());
                    checkStands(); // it would end the leader's term and be elected by nobody
                    yield server.startLeaderElection(elect);
                }
                default -> throw new IOException("Unknown Raft request type " + request[0]);
            };
            byte[] answer = new byte[1 + reply.getSerializedSize()];
            answer[0] = OK;
            reply.writeTo(CodedOutputStream.newInstance(answer, 1, answer.length - 1));
            return answer;
        } catch (IOException | RuntimeException failed) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.write(FAILED);
            out.writeBytes(String.valueOf(failed).getBytes(StandardCharsets.UTF_8));
            return out.toByteArray();
        } finally {
            if (writable) {
                files.endWrite();
            }
        }
    }
}
