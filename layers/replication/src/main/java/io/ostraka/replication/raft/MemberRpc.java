package io.ostraka.replication.raft;

import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.patch.ElectionTimer;
import io.ostraka.replication.raft.patch.JointConfiguration;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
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
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.AbstractMessage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.NullMarked;

/** Sends Ratis's requests over a {@link RaftTransport}. It opens no port of its own. Thread-safe. */
@NullMarked
final class MemberRpc implements RaftServerRpc {
    private final RaftServer server;
    private final RaftContext context;
    private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();
    private final VoterReachability voters = new VoterReachability();
    private final ElectionBackoff backoff;
    private final Set<RaftPeerId> pendingVoters = ConcurrentHashMap.newKeySet();

    MemberRpc(RaftServer server, RaftContext context) {
        this.server = server;
        this.context = context;
        backoff = new ElectionBackoff(context.times(), context.clock());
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
        // Each appender closes its own channel.
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return InetSocketAddress.createUnresolved("member", 1); // Unused: the configuration has the addresses.
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        peers.forEach(peer -> addresses.put(peer.getId(), peer.getAddress()));
    }

    @Override
    public void handleException(RaftPeerId member, Exception failed, boolean reconnect) {
        // The transport reconnects by itself.
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        var group =
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId());
        RaftServer.Division division = server.getDivision(group);
        JointConfiguration.leaveAsCandidate(division, request.getPreVote());
        // Under Ratis's own pause, a member whose timeout expires stays a candidate that never requests votes again.
        if (backoff.mustWait(request) || !context.candidacy().mayRequestVotes(division, request.getPreVote())) {
            throw new IOException("This member does not currently stand for election");
        }
        checkCandidate(request);
        long extended = backoff.millis(request);
        if (extended > 0) {
            ElectionTimer.extendElection(division, () -> raiseFirstElectionTimeout(extended));
        }
        if (!request.getPreVote()) {
            context.votes().note(request.getCandidateTerm(), server.getId().toString());
        }
        long start = context.clock().nanos();
        RaftPeerId voter = RaftPeerId.valueOf(request.getServerRequest().getReplyId());
        if (!pendingVoters.add(voter) && request.getPreVote()) {
            // Each round would open another connection, and a busy host would finish none of the TLS handshakes.
            extendFirstElection(context.times().electionMin());
        }
        byte[] received;
        try {
            received = send(RaftMessages.VOTE, voter, request, request.getPreVote() ? 0 : extended);
        } catch (IOException e) {
            voters.record(voter, false);
            throw e;
        } finally {
            pendingVoters.remove(voter);
        }
        voters.record(voter, !RaftMessages.isFromWrongRecipient(received));
        ByteString reply = RaftMessages.checked(received);
        extendFirstElection(2 * TimeUnit.NANOSECONDS.toMillis(context.clock().nanos() - start));
        return RequestVoteReplyProto.parseFrom(reply);
    }

    /** Throws if this member must neither send nor grant a request for a vote. */
    void checkCandidate(RequestVoteRequestProto request) throws IOException {
        LogPosition logEnd = new LogPosition(
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId())
                        .getUuid(),
                request.getCandidateLastEntry().getTerm(),
                request.getCandidateLastEntry().getIndex());
        if (!context.transport().allowsCandidate(logEnd)) {
            throw new IOException("The candidate lacks writes that are known to be committed");
        }
    }

    void recordGranted(RequestVoteRequestProto request) {
        backoff.recordGranted(request);
    }

    /** Whether this member is not frozen, and can connect to a majority as far as it knows. */
    boolean canWinElection(RaftServer.Division division) {
        return context.candidacy().isElectable() && !isIsolated(division);
    }

    boolean isIsolated(RaftServer.Division division) {
        return voters.isIsolated(division);
    }

    void probeVoters() throws IOException {
        for (RaftGroupId group : server.getGroupIds()) {
            voters.probe(server.getDivision(group), this::connects);
        }
    }

    private boolean connects(RaftPeerId member) {
        try {
            open(member).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    void checkElectable() throws IOException {
        if (!context.candidacy().isElectable()) {
            throw new IOException("This member is not currently electable");
        }
    }

    /** The short timeout before the first leader would end each election before distant votes arrive. */
    void extendFirstElection(long millis) {
        raiseFirstElectionTimeout(Math.min(millis, context.times().electionMin()));
    }

    private synchronized void raiseFirstElectionTimeout(long millis) {
        RaftConfig.raiseFirstElectionTimeout(server.getProperties(), millis);
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return AppendEntriesReplyProto.parseFrom(call(RaftMessages.APPEND, request.getServerRequest(), request));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
        throw new UnsupportedOperationException("CheckpointSender sends checkpoints");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return StartLeaderElectionReplyProto.parseFrom(call(RaftMessages.ELECT, request.getServerRequest(), request));
    }

    private ByteString call(byte kind, RaftRpcRequestProto header, AbstractMessage request) throws IOException {
        return RaftMessages.checked(send(kind, RaftPeerId.valueOf(header.getReplyId()), request, 0));
    }

    private byte[] send(byte kind, RaftPeerId to, AbstractMessage request, long minTimeoutMillis) throws IOException {
        return context.transport()
                .call(
                        RaftMember.idOf(to),
                        address(to),
                        RaftMessages.encode(kind, request),
                        Math.max(minTimeoutMillis, context.election().requestMillis(to)));
    }

    RaftTransport.Channel open(RaftPeerId member) throws IOException {
        return context.transport().open(RaftMember.idOf(member), address(member));
    }

    /** Whether a member's host reports that no process listens at its address. */
    boolean isStopped(RaftPeerId member) {
        try {
            open(member).close();
            return false;
        } catch (IOException e) {
            return e instanceof RaftTransport.RefusedException;
        }
    }

    private String address(RaftPeerId member) throws IOException {
        String address = addresses.get(member);
        if (address == null) {
            throw new IOException("Member " + member + " has no known address");
        }
        return address;
    }
}
