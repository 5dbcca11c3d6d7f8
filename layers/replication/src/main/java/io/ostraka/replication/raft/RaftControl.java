package io.ostraka.replication.raft;

import io.ostraka.core.Allowed;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Administrative operations that Ratis's client API lacks. Thread-safe. */
@NullMarked
public final class RaftControl {
    private final RaftServer.Division division;
    private final ElectionTimeout election;
    private final RaftRequestHandler requests;
    private final Candidacy candidacy;
    private final LeaderMonitor monitor;

    RaftControl(
            RaftServer.Division division,
            ElectionTimeout election,
            RaftRequestHandler requests,
            Candidacy candidacy,
            LeaderMonitor monitor) {
        this.division = division;
        this.election = election;
        this.requests = requests;
        this.candidacy = candidacy;
        this.monitor = monitor;
    }

    /** Returns the milliseconds since each follower's last reply. Empty unless this member is the leader. */
    public Map<UUID, Long> silence() {
        return election.silence();
    }

    /** Returns the least number of members that store an entry when it commits. */
    public int majority() {
        return division.getRaftConf().getCurrentPeers().size() / 2 + 1;
    }

    /** Whether a majority has replied to this leader within twice the election timeout. */
    public boolean reachesMajority() {
        Map<UUID, Long> silence = silence();
        var voters = division.getRaftConf().getCurrentPeers();
        long replying = voters.stream()
                .filter(peer -> silence.getOrDefault(RaftMember.idOf(peer.getId()), 0L) / 2 < election.millis())
                .count();
        return 2 * replying > voters.size();
    }

    /** Whether this member is not frozen, and can connect to a majority as far as it knows. */
    public boolean canWinElection() {
        return requests.canWinElection(division);
    }

    /** Whether this member leads and has applied all earlier terms, but is frozen or has priority 0. */
    public boolean isInterimLeader() {
        return division.getInfo().isLeaderReady() && candidacy.isInterim(division);
    }

    /** Whether another member leads, but is frozen or has priority 0. */
    public boolean followsInterimLeader() {
        return monitor.isInterim(division);
    }

    /** Stands for election even if frozen, so that an electable member can catch up. Never replaces a primary. */
    public void standAsInterimLeader() throws IOException {
        var last = RatisInternals.lastEntry(division);
        if (last != null) {
            candidacy.recordMissed(last);
            requests.replaceInterimLeader(division);
        }
    }

    /** Whether a leader is replicating to this member, but has not yet made it part of the group. */
    public boolean isBeingAdded() {
        return division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
                && division.getInfo().getLeaderId() != null;
    }

    /** Names the members that this leader has or is about to add. It does not shut them down as removed when they request votes. */
    public void setConfiguredMembers(Collection<UUID> members) {
        requests.setConfiguredMembers(members);
    }

    /** Starts an election without a pre-vote, as if the last leader had handed over. Does nothing once its term has ended. */
    public void startElection() throws IOException {
        var leader = Objects.requireNonNullElse(division.getInfo().getLeaderId(), division.getId());
        var _ = requests.elect(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftMessages.header(division.getMemberId().getGroupId(), leader, division.getId()))
                .setLeaderLastEntry(
                        TermIndexProto.newBuilder().setTerm(division.getInfo().getCurrentTerm()))
                .build());
    }

    /**
     * Fails a membership change that is still waiting for its new member to catch up, as Ratis's own timeout would. Such a
     * change is not in the log yet.
     *
     * @return whether there was one
     */
    @Allowed("calls a private method of Ratis")
    public boolean interruptInitialSync() {
        try {
            synchronized (division) { // Ratis's own lock
                Object leader = read(read(division, "role"), "leaderState") instanceof AtomicReference<?> held
                        ? held.get()
                        : null;
                Object staging = read(leader, "stagingState");
                if (staging == null) {
                    return false;
                }
                Class<?> progress = Class.forName("org.apache.ratis.server.impl.LeaderStateImpl$BootStrapProgress");
                Method fail = staging.getClass().getDeclaredMethod("fail", progress);
                fail.setAccessible(true);
                fail.invoke(staging, progress.getEnumConstants()[0]); // Only the error message uses it.
                return true;
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis adds members in another way", e);
        }
    }

    /** Returns a follower's count of running requests from the leader, or null if it has no election timer. */
    static @Nullable AtomicInteger runningRequests(RaftServer.Division division) {
        try {
            return read(read(division, "role"), "followerState") instanceof AtomicReference<?> timer
                    ? (AtomicInteger) read(timer.get(), "outstandingOp")
                    : null;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis times elections in another way", e);
        }
    }

    @Allowed("reads a private field of Ratis")
    static @Nullable Object read(@Nullable Object owner, String name) throws ReflectiveOperationException {
        if (owner == null) {
            return null;
        }
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
