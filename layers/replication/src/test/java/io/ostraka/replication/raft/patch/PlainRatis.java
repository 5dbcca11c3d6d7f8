package io.ostraka.replication.raft.patch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** One Ratis server without any of our patches. A test plays the other members. */
public final class PlainRatis implements RaftServerRpc {
    static final RaftPeerId B = RaftPeerId.valueOf("b");
    static final RaftPeerId C = RaftPeerId.valueOf("c");
    static final RaftPeerId D = RaftPeerId.valueOf("d");
    private static final long PATIENCE_SECONDS = 60;
    private static final AtomicLong NUMBERS = new AtomicLong();

    /** Unique, so that a test can find this server's threads. */
    final RaftPeerId id = RaftPeerId.valueOf("plain-" + NUMBERS.incrementAndGet() + "-a");

    final RaftGroupId group = RaftGroupId.valueOf(new UUID(8, 8));
    final RaftProperties properties = new RaftProperties();
    final Map<RaftPeerId, LogAppender> appenders = new ConcurrentHashMap<>();
    final Path directory;

    /** Runs before another member grants a vote. */
    volatile Consumer<RequestVoteRequestProto> beforeVote = _ -> {};

    /** Runs before another member acknowledges an append. */
    volatile Consumer<AppendEntriesRequestProto> beforeAppend = _ -> {};

    RaftServer server;
    RaftServer.Division division;

    PlainRatis(Path root) {
        directory = root.resolve(id.toString());
        RaftConfigKeys.Rpc.setType(properties, new Type());
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("4KB"));
        setTimeouts(600_000, 600_000);
    }

    /** Sets the shortest timeouts of the first election and of the later ones. */
    void setTimeouts(long firstMillis, long laterMillis) {
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(firstMillis));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(2 * firstMillis));
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(laterMillis));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(2 * laterMillis));
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }

    void open(RaftPeer... members) throws IOException {
        Parameters parameters = new Parameters();
        parameters.put(Type.class.getName(), this, PlainRatis.class);
        server = RaftServer.newBuilder()
                .setServerId(id)
                .setGroup(org.apache.ratis.protocol.RaftGroup.valueOf(group, members))
                .setStateMachine(new BaseStateMachine())
                .setProperties(properties)
                .setParameters(parameters)
                .setOption(RaftStorage.StartupOption.FORMAT)
                .build();
        server.start();
        division = server.getDivision(group);
    }

    /** Starts as the only voter, and waits until it leads. */
    void lead() throws IOException {
        setTimeouts(10, 500);
        open(voter(id));
        await(division.getInfo()::isLeaderReady);
    }

    static RaftPeer voter(RaftPeerId member) {
        return RaftPeer.newBuilder().setId(member).setAddress(member.toString()).build();
    }

    static RaftPeer nonVoter(RaftPeerId member) {
        return RaftPeer.newBuilder(voter(member))
                .setStartupRole(RaftPeerRole.LISTENER)
                .build();
    }

    /** Returns a configuration entry of term 1. It is a joint one if there are former members. */
    static LogEntryProto configuration(long index, List<RaftPeer> members, List<RaftPeer> former) {
        return LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(protos(members, RaftPeerRole.FOLLOWER))
                        .addAllListeners(protos(members, RaftPeerRole.LISTENER))
                        .addAllOldPeers(protos(former, RaftPeerRole.FOLLOWER))
                        .addAllOldListeners(protos(former, RaftPeerRole.LISTENER)))
                .build();
    }

    private static List<RaftPeerProto> protos(List<RaftPeer> members, RaftPeerRole role) {
        return members.stream()
                .filter(member -> member.getStartupRole() == role)
                .map(RaftPeer::getRaftPeerProto)
                .toList();
    }

    RaftRpcRequestProto.Builder from(RaftPeerId sender) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(sender.toByteString())
                .setReplyId(id.toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group));
    }

    /** Returns B's request to append entries after the end of the log. */
    AppendEntriesRequestProto.Builder append(long term, LogEntryProto... entries) {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(from(B))
                .setLeaderTerm(term)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                .addAllEntries(List.of(entries));
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return last == null ? request : request.setPreviousLog(last.toProto());
    }

    /** Stores B's first entry, a configuration. */
    void follow(List<RaftPeer> members, List<RaftPeer> former) throws IOException {
        assertThat(server.appendEntries(
                                append(1, configuration(0, members, former)).build())
                        .getServerReply()
                        .getSuccess())
                .isTrue();
    }

    /** Requests the vote for a candidate whose log ends in term 1. */
    RequestVoteReplyProto vote(RaftPeerId candidate, long term, long lastIndex) throws IOException {
        return server.requestVote(RequestVoteRequestProto.newBuilder()
                .setServerRequest(from(candidate))
                .setCandidateTerm(term)
                .setCandidateLastEntry(TermIndex.valueOf(1, lastIndex).toProto())
                .build());
    }

    /** Makes this server a candidate, as a handover from B does. */
    void startElection() throws IOException {
        assertThat(server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                                .setServerRequest(from(B))
                                .setLeaderLastEntry(division.getRaftLog()
                                        .getLastEntryTermIndex()
                                        .toProto())
                                .build())
                        .getServerReply()
                        .getSuccess())
                .isTrue();
    }

    CompletableFuture<RaftClientReply> setMembers(List<RaftPeer> voters, List<RaftPeer> nonVoters) throws IOException {
        return server.setConfigurationAsync(
                new SetConfigurationRequest(ClientId.randomId(), id, group, 1, voters, nonVoters));
    }

    /** Returns this server's live threads whose names contain a text. */
    List<Thread> threads(String text) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().contains(id.toString())
                        && thread.getName().contains(text))
                .toList();
    }

    /** Waits until one of the {@link #threads} is inside a method, given as {@code Class.method}. */
    void awaitThreadIn(String text, String method) {
        await(() -> threads(text).stream()
                .flatMap(thread -> Stream.of(thread.getStackTrace()))
                .anyMatch(frame -> (frame.getClassName() + "." + frame.getMethodName()).endsWith(method)));
    }

    static boolean waitsIn(Thread thread, String method) {
        return thread.getState() == Thread.State.WAITING
                && Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals(method));
    }

    static <T> CompletableFuture<T> inBackground(Callable<T> call, Consumer<Thread> started) {
        CompletableFuture<T> result = new CompletableFuture<>();
        started.accept(Thread.ofPlatform().daemon().start(() -> {
            try {
                result.complete(call.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        }));
        return result;
    }

    static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("in time").isLessThan(end);
            LockSupport.parkNanos(5_000_000);
        }
    }

    private static RaftRpcReplyProto.Builder success(RaftRpcRequestProto header) {
        return RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(header.getReplyId())
                .setSuccess(true);
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) {
        beforeVote.accept(request);
        return RequestVoteReplyProto.newBuilder()
                .setServerReply(success(request.getServerRequest()))
                .setTerm(request.getCandidateTerm())
                .build();
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
        beforeAppend.accept(request);
        long next =
                (request.hasPreviousLog() ? request.getPreviousLog().getIndex() + 1 : 0) + request.getEntriesCount();
        return AppendEntriesReplyProto.newBuilder()
                .setServerReply(success(request.getServerRequest()))
                .setTerm(request.getLeaderTerm())
                .setNextIndex(next)
                .setMatchIndex(next - 1)
                .build();
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        throw new IOException("The other members accept no checkpoint");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        throw new IOException("The other members do not stand for election");
    }

    @Override
    public RpcType getRpcType() {
        return new Type();
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return InetSocketAddress.createUnresolved("member", 1);
    }

    @Override
    public void start() {}

    @Override
    public void close() {}

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {}

    @Override
    public void handleException(RaftPeerId member, Exception failed, boolean reconnect) {}

    /** Ratis instantiates this class by name. */
    public static final class Type implements RpcType {
        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return new Factory(parameters.getNonNull(name(), PlainRatis.class));
        }
    }

    private record Factory(PlainRatis ratis) implements ServerFactory {
        @Override
        public RpcType getRpcType() {
            return new Type();
        }

        @Override
        public RaftServerRpc newRaftServerRpc(RaftServer server) {
            return ratis;
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
            LogAppender appender = LogAppender.newLogAppenderDefault(server, leader, follower);
            ratis.appenders.put(follower.getId(), appender);
            return appender;
        }
    }
}
