package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.Handover;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.NullMarked;

/** Sends client requests to this member's own Ratis server. An unsuccessful reply fails the future. Thread-safe. */
@NullMarked
final class RatisClient {
    private static final Executor RETRY =
            CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

    private interface Call {
        CompletableFuture<RaftClientReply> send(long callId) throws IOException;
    }

    private final RaftServer server;
    private final RaftGroupId group;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();

    RatisClient(RaftServer server, RaftGroupId group) {
        this.server = server;
        this.group = group;
    }

    /** Retries during a handover, in which Ratis appends nothing. If that fails, no new term would settle the entry's outcome. */
    CompletableFuture<Void> append(RaftEntry entry) {
        return appendOnce(entry)
                .exceptionallyCompose(
                        failure -> JavaUtils.unwrapCompletionException(failure) instanceof LeaderSteppingDownException
                                ? CompletableFuture.completedFuture(entry).thenComposeAsync(this::append, RETRY)
                                : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Void> appendOnce(RaftEntry entry) {
        return call(id -> division()
                .submitClientRequestAsync(RaftClientRequest.newBuilder()
                        .setClientId(client)
                        .setServerId(server.getId())
                        .setGroupId(group)
                        .setCallId(id)
                        .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry.encode())))
                        .setType(RaftClientRequest.writeRequestType())
                        .build()));
    }

    /** The server would pass each request to a thread of its own, and wait for that thread. */
    private RaftClientAsynchronousProtocol division() throws IOException {
        return (RaftClientAsynchronousProtocol) server.getDivision(group);
    }

    /** Fails if more than one voter changes, as with a list that is outdated. {@link JointConfiguration} relies on that. */
    CompletableFuture<Void> setMembers(RaftConfiguration current, List<RaftMember> members) {
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInNewConf(members.stream()
                        .filter(RaftMember::votes)
                        .map(RaftMember::peer)
                        .toList())
                .setListenersInNewConf(members.stream()
                        .filter(member -> !member.votes())
                        .map(RaftMember::peer)
                        .toList())
                .setServersInCurrentConf(List.copyOf(current.getCurrentPeers()))
                .setListenersInCurrentConf(List.copyOf(current.getCurrentPeers(RaftPeerRole.LISTENER)))
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        List<RaftPeer> before = arguments.getServersInCurrentConf();
        List<RaftPeer> after = arguments.getPeersInNewConf(RaftPeerRole.FOLLOWER);
        long kept = after.stream().filter(before::contains).count(); // Peers compare by ID.
        if (before.size() + after.size() - 2 * kept > 1) {
            return CompletableFuture.failedFuture(
                    new IOException("the change would add or remove more than one voter"));
        }
        return call(id -> server.setConfigurationAsync(
                new SetConfigurationRequest(client, server.getId(), group, id, arguments)));
    }

    CompletableFuture<Void> transferLeadership(Optional<UUID> to, long timeoutMillis) {
        return call(id -> Handover.start(
                server,
                new TransferLeadershipRequest(
                        client,
                        server.getId(),
                        group,
                        id,
                        to.map(member -> RaftPeerId.valueOf(member.toString())).orElse(null),
                        timeoutMillis)));
    }

    private CompletableFuture<Void> call(Call call) {
        try {
            return call.send(callIds.incrementAndGet()).thenAccept(reply -> {
                if (!reply.isSuccess()) {
                    throw new CompletionException(reply.getException());
                }
            });
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
