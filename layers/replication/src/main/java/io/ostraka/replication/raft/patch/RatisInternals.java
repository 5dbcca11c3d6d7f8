package io.ostraka.replication.raft.patch;

import static io.ostraka.replication.raft.patch.PrivateNames.constant;
import static io.ostraka.replication.raft.patch.PrivateNames.field;
import static io.ostraka.replication.raft.patch.PrivateNames.finalSetter;
import static io.ostraka.replication.raft.patch.PrivateNames.method;
import static io.ostraka.replication.raft.patch.PrivateNames.reference;
import static io.ostraka.replication.raft.patch.PrivateNames.type;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.JvmPauseMonitor;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Every non-public name of Ratis that the patches use, resolved when this class is initialized. A caller that changes a
 * division holds its monitor, which is Ratis's own lock.
 */
@NullMarked
public final class RatisInternals {
    private static final Class<?> SERVER = type("impl.RaftServerImpl");
    private static final Class<?> STATE = type("impl.ServerState");
    private static final Class<?> ROLE = type("impl.RoleInfo");
    private static final Class<?> LEADER = type("impl.LeaderStateImpl");
    private static final Class<?> STAGING = type("impl.LeaderStateImpl$ConfigurationStagingState");
    private static final Class<?> PROGRESS = type("impl.LeaderStateImpl$BootStrapProgress");
    private static final Class<?> TIMER = type("impl.FollowerState");
    private static final Class<?> TRANSFER = type("impl.TransferLeadership");
    private static final Class<?> TRANSFER_REQUEST = type("impl.TransferLeadership$PendingRequest");
    private static final Class<?> CONFIGURATIONS = type("impl.ConfigurationManager");
    private static final Class<?> META_FILE = type("storage.RaftStorageImpl$MetaFile");
    private static final Class<?> SEGMENTED_LOG = type("raftlog.segmented.SegmentedRaftLog");
    private static final Class<?> CACHE = type("raftlog.segmented.SegmentedRaftLogCache");

    private static final Class<?> UPDATER = type("impl.StateMachineUpdater");

    private static final MethodHandle GET_STATE = method(SERVER, STATE, "getState");
    private static final MethodHandle GET_ROLE = method(SERVER, ROLE, "getRole");
    private static final MethodHandle SET_ROLE =
            method(SERVER, void.class, "setRole", RaftPeerRole.class, Object.class);
    private static final MethodHandle START_AS_PEER = method(SERVER, void.class, "startAsPeer", RaftPeerRole.class);
    private static final MethodHandle CHANGE_TO_FOLLOWER = method(
            SERVER,
            CompletableFuture.class,
            "changeToFollowerAndPersistMetadata",
            long.class,
            boolean.class,
            Object.class);
    private static final MethodHandle GET_VOTED_FOR = method(STATE, RaftPeerId.class, "getVotedFor");
    private static final MethodHandle GRANT_VOTE = method(STATE, void.class, "grantVote", RaftPeerId.class);
    private static final MethodHandle PERSIST_METADATA = method(STATE, void.class, "persistMetadata");
    private static final MethodHandle START_TIMER =
            method(ROLE, void.class, "startFollowerState", SERVER, Object.class);
    private static final MethodHandle STOP_TIMER = method(ROLE, CompletableFuture.class, "shutdownFollowerState");
    private static final MethodHandle SET_CONFIGURATION =
            method(CONFIGURATIONS, void.class, "setCurrentConf", type("impl.RaftConfigurationImpl"));
    private static final MethodHandle CATCH_UP = method(type("impl.FollowerInfoImpl"), void.class, "catchUp");
    private static final MethodHandle CHECK_STAGING = method(LEADER, void.class, "checkStaging");
    private static final MethodHandle FAIL_STAGING = method(STAGING, void.class, "fail", PROGRESS);
    private static final Object NO_PROGRESS = constant(PROGRESS, "NOPROGRESS");

    private static final VarHandle FIRST_ELECTION = field(SERVER, AtomicBoolean.class, "firstElectionSinceStartup");
    private static final VarHandle CONFIGURATION_MANAGER = field(STATE, CONFIGURATIONS, "configurationManager");
    private static final VarHandle LEADER_STATE = reference(ROLE, LEADER, "leaderState");
    private static final VarHandle FOLLOWER_STATE = reference(ROLE, TIMER, "followerState");
    private static final VarHandle STAGING_STATE = field(LEADER, STAGING, "stagingState");
    private static final VarHandle RUNNING_REQUESTS = field(TIMER, AtomicInteger.class, "outstandingOp");
    private static final VarHandle STORAGE_META_FILE = field(type("storage.RaftStorageImpl"), META_FILE, "metaFile");
    private static final VarHandle METADATA_WRITER =
            reference(META_FILE, type("storage.RaftStorageMetadataFileImpl"), "ref");
    private static final VarHandle CACHE_EVICTION = field(SEGMENTED_LOG, AwaitToRun.class, "cacheEviction");

    private static final VarHandle LOG_CACHE = field(SEGMENTED_LOG, CACHE, "cache");
    private static final MethodHandle SET_SEGMENT_SIZE = finalSetter(SEGMENTED_LOG, long.class, "segmentMaxSize");
    private static final MethodHandle SET_CACHE_SIZE = finalSetter(CACHE, long.class, "maxSegmentCacheSize");

    private static final MethodHandle GET_EXECUTOR = method(SERVER, ExecutorService.class, "getServerExecutor");
    private static final MethodHandle SET_EXECUTOR = finalSetter(SERVER, ExecutorService.class, "serverExecutor");

    private static final VarHandle SERVER_TRANSFER = field(SERVER, TRANSFER, "transferLeadership");
    private static final VarHandle PENDING_TRANSFER = reference(TRANSFER, TRANSFER_REQUEST, "pending");
    private static final MethodHandle GET_TRANSFER_REPLY =
            method(TRANSFER_REQUEST, CompletableFuture.class, "getReplyFuture");

    private static final VarHandle PAUSE_MONITOR =
            field(type("impl.RaftServerProxy"), JvmPauseMonitor.class, "pauseMonitor");
    private static final MethodHandle GET_UPDATER = method(STATE, UPDATER, "getStateMachineUpdater");
    private static final MethodHandle SET_COMMIT_SIGNAL = finalSetter(UPDATER, AwaitForSignal.class, "awaitForSignal");

    private RatisInternals() {}

    /** Resolves all names, or throws a {@link LinkageError} that names the first missing one. Idempotent. */
    public static void bind() {
        // The call initializes this class.
    }

    /** Enters a term and stores a vote. Returns false if the term has ended or its vote went to another candidate. */
    static boolean grantVote(RaftServer.Division division, long term, RaftPeerId candidate) throws IOException {
        Object state = call(GET_STATE, division);
        Object chosen = call(GET_VOTED_FOR, state);
        long current = division.getInfo().getCurrentTerm();
        if (term < current || (term == current && chosen != null && !chosen.equals(candidate))) {
            return false;
        }
        call(CHANGE_TO_FOLLOWER, division, term, /* allowListener */ true, "vote");
        call(GRANT_VOTE, state, candidate);
        call(PERSIST_METADATA, state);
        return true;
    }

    /** Turns a candidate into a follower. It keeps its term and vote. */
    static void abandonElection(RaftServer.Division division) throws IOException {
        long term = division.getInfo().getCurrentTerm();
        call(CHANGE_TO_FOLLOWER, division, term, /* allowListener */ false, "failed election");
    }

    /** Makes a candidate use the timeout of the first election, until it leads or follows. */
    static void useFirstElectionTimeout(RaftServer.Division division) {
        ((AtomicBoolean) FIRST_ELECTION.get(division)).set(true);
    }

    /** Replaces the writer of the term and vote. */
    @SuppressWarnings("unchecked") // Ratis uses the value only through its interface.
    static void useMetadataFile(RaftStorage storage, RaftStorageMetadataFile file) {
        Object holder = STORAGE_META_FILE.get(storage);
        ((AtomicReference<RaftStorageMetadataFile>) METADATA_WRITER.get(holder)).set(file);
    }

    /** Replaces the executor that completes appends and starts handovers. */
    static void wrapExecutor(RaftServer.Division division, UnaryOperator<ExecutorService> wrapper) throws IOException {
        call(SET_EXECUTOR, division, wrapper.apply((ExecutorService) call(GET_EXECUTOR, division)));
    }

    /** Stops the election timer without waiting for its thread. */
    static void stopElectionTimer(RaftServer.Division division) throws IOException {
        call(STOP_TIMER, call(GET_ROLE, division));
    }

    /** Returns a follower's count of running requests from the leader, or null if it has no election timer. */
    static @Nullable AtomicInteger runningRequests(RaftServer.Division division) throws IOException {
        Object timer = ((AtomicReference<?>) FOLLOWER_STATE.get(call(GET_ROLE, division))).get();
        return timer == null ? null : (AtomicInteger) RUNNING_REQUESTS.get(timer);
    }

    /** Turns a non-voter, or a member that is waiting to be added, into a follower with an election timer. */
    static void startAsFollower(RaftServer.Division division) throws IOException {
        LifeCycle.State state = division.getInfo().getLifeCycleState();
        if (state == LifeCycle.State.STARTING) {
            call(START_AS_PEER, division, RaftPeerRole.FOLLOWER);
        } else if (state == LifeCycle.State.RUNNING && division.getInfo().isListener()) {
            stopElectionTimer(division);
            call(SET_ROLE, division, RaftPeerRole.FOLLOWER, "promotion");
            call(START_TIMER, call(GET_ROLE, division), division, "promotion");
        }
    }

    /** Replaces the configuration in memory until the log's newest configuration changes. */
    static void useConfiguration(RaftServer.Division division, RaftConfiguration configuration) throws IOException {
        Object manager = CONFIGURATION_MANAGER.get(call(GET_STATE, division));
        call(SET_CONFIGURATION, manager, configuration);
    }

    /** Records on the leader that a follower has finished its initial sync. */
    static void markCaughtUp(FollowerInfo follower) throws IOException {
        call(CATCH_UP, follower);
    }

    /** Logs a pending membership change if its new members have caught up. */
    static void continueMembershipChange(LeaderState leader) throws IOException {
        call(CHECK_STAGING, leader);
    }

    /** Fails a membership change that is not in the log yet, and returns whether there was one. */
    static boolean failMembershipChange(RaftServer.Division division) throws IOException {
        Object leader = ((AtomicReference<?>) LEADER_STATE.get(call(GET_ROLE, division))).get();
        Object staging = leader == null ? null : STAGING_STATE.getVolatile(leader);
        if (staging != null) {
            call(FAIL_STAGING, staging, NO_PROGRESS);
        }
        return staging != null;
    }

    /** Removes the pending handover if it has already ended. */
    @SuppressWarnings("unchecked") // Only null is stored.
    static void clearEndedHandover(RaftServer.Division division) throws IOException {
        var pending = (AtomicReference<@Nullable Object>) PENDING_TRANSFER.get(SERVER_TRANSFER.get(division));
        Object request = pending.get();
        if (request != null
                && call(GET_TRANSFER_REPLY, request) instanceof CompletableFuture<?> reply
                && reply.isDone()) {
            pending.compareAndSet(request, null);
        }
    }

    /** Returns the thread that measures the JVM's pauses. */
    static JvmPauseMonitor pauseMonitor(RaftServer server) {
        return (JvmPauseMonitor) PAUSE_MONITOR.get(server);
    }

    /** Replaces the signal on which the applying thread of a started division waits for commits. */
    static void useCommitSignal(RaftServer.Division division, AwaitForSignal signal) throws IOException {
        call(SET_COMMIT_SIGNAL, call(GET_UPDATER, call(GET_STATE, division)), signal);
    }

    /** Returns the thread that evicts log segments from the cache. */
    static AwaitToRun cacheEviction(RaftLog log) {
        return (AwaitToRun) CACHE_EVICTION.get(log);
    }

    /** Replaces the size of the log's cache, and the size at which it starts a new segment. */
    static void setCacheLimits(RaftLog log, long cacheBytes, long segmentBytes) {
        try {
            call(SET_CACHE_SIZE, LOG_CACHE.get(log), cacheBytes);
            call(SET_SEGMENT_SIZE, log, segmentBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static @Nullable Object call(MethodHandle method, @Nullable Object... arguments) throws IOException {
        try {
            return method.invokeWithArguments(arguments);
        } catch (IOException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IOException("Ratis failed: " + e, e);
        }
    }
}
