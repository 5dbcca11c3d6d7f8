package io.ostraka.replication.raft;

import io.ostraka.core.Allowed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Calls the election methods that Ratis does not make public. The caller holds the division's monitor. */
@NullMarked
final class RatisInternals {
    private RatisInternals() {}

    /** Returns the last entry of the log, or of the checkpoint if the log is empty. */
    static @Nullable TermIndex lastEntry(RaftServer.Division division) throws IOException {
        return (TermIndex) call(call(division, "getState"), "getLastEntry");
    }

    /** Enters a term and stores a vote. Returns false if the term has ended or its vote went to another candidate. */
    static boolean grantVote(RaftServer.Division division, long term, RaftPeerId candidate) throws IOException {
        Object state = call(division, "getState");
        Object chosen = call(state, "getVotedFor");
        long current = division.getInfo().getCurrentTerm();
        if (term < current || (term == current && chosen != null && !chosen.equals(candidate))) {
            return false;
        }
        call(division, "changeToFollowerAndPersistMetadata", term, /* allowListener */ true, "vote");
        call(state, "grantVote", candidate);
        call(state, "persistMetadata");
        return true;
    }

    /** Turns a candidate into a follower. It keeps its term and vote. */
    static void abandonElection(RaftServer.Division division) throws IOException {
        call(
                division,
                "changeToFollowerAndPersistMetadata",
                division.getInfo().getCurrentTerm(), /* allowListener */
                false,
                "failed election");
    }

    /** Makes a candidate use the timeout of the first election, until it leads or follows. */
    static void useFirstElectionTimeout(RaftServer.Division division) {
        try {
            ((AtomicBoolean) Objects.requireNonNull(RaftControl.read(division, "firstElectionSinceStartup"))).set(true);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis times elections in another way", e);
        }
    }

    /** Replaces the writer of the term and vote. */
    @SuppressWarnings("unchecked") // Ratis uses the value only through its interface.
    static void useMetadataFile(RaftStorage storage, RaftStorageMetadataFile file) {
        try {
            Object holder = Objects.requireNonNull(RaftControl.read(storage, "metaFile"));
            ((AtomicReference<RaftStorageMetadataFile>) Objects.requireNonNull(RaftControl.read(holder, "ref")))
                    .set(file);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis stores its term in another way", e);
        }
    }

    /** Stops the election timer without waiting for its thread. */
    static void stopElectionTimer(RaftServer.Division division) throws IOException {
        call(call(division, "getRole"), "shutdownFollowerState");
    }

    /** Turns a non-voter, or a member that is waiting to be added, into a follower with an election timer. */
    static void startAsFollower(RaftServer.Division division) throws IOException {
        LifeCycle.State state = division.getInfo().getLifeCycleState();
        if (state == LifeCycle.State.STARTING) {
            call(division, "startAsPeer", RaftPeerRole.FOLLOWER);
        } else if (state == LifeCycle.State.RUNNING && division.getInfo().isListener()) {
            stopElectionTimer(division);
            call(division, "setRole", RaftPeerRole.FOLLOWER, "promotion");
            call(call(division, "getRole"), "startFollowerState", division, "promotion");
        }
    }

    /** Replaces the configuration in memory until the log's newest configuration changes. */
    static void useConfiguration(RaftServer.Division division, RaftConfiguration configuration) throws IOException {
        try {
            call(RaftControl.read(call(division, "getState"), "configurationManager"), "setCurrentConf", configuration);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis keeps configurations in another way", e);
        }
    }

    /** Records on the leader that a follower has finished its initial sync. */
    static void markCaughtUp(FollowerInfo follower) {
        try {
            call(follower, "catchUp");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Logs a pending membership change if its new members have caught up. */
    static void continueMembershipChange(LeaderState leader) throws IOException {
        call(leader, "checkStaging");
    }

    @Allowed("calls package-private methods of Ratis")
    private static @Nullable Object call(@Nullable Object owner, String name, Object... arguments) throws IOException {
        try {
            for (Method method : Objects.requireNonNull(owner).getClass().getDeclaredMethods()) {
                if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
                    method.setAccessible(true);
                    return method.invoke(owner, arguments);
                }
            }
            throw new NoSuchMethodException(name);
        } catch (InvocationTargetException e) {
            throw new IOException("Ratis failed in " + name + ": " + e.getCause(), e);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis runs elections in another way", e);
        }
    }
}
