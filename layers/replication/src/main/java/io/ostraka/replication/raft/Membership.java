package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.InitialSync;
import io.ostraka.replication.raft.patch.JointConfiguration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;

/** The members of a {@link RaftGroup} as this one knows them, and their changes. Thread-safe. */
@NullMarked
public final class Membership {
    private final Supplier<RaftServer.Division> division;
    private final RatisClient client;
    private final ElectionTimeout timeout;
    private final RaftRequestHandler requests;

    Membership(
            Supplier<RaftServer.Division> division,
            RatisClient client,
            ElectionTimeout timeout,
            RaftRequestHandler requests) {
        this.division = division;
        this.client = client;
        this.timeout = timeout;
        this.requests = requests;
    }

    /** Returns the voters and then the non-voters. During a change, it includes those that are leaving. */
    public List<RaftMember> members() {
        List<RaftMember> members = new ArrayList<>();
        var configuration = division.get().getRaftConf();
        for (RaftPeerRole role : List.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)) {
            for (RaftPeer peer : configuration.getAllPeers(role)) {
                members.add(RaftMember.of(peer, role == RaftPeerRole.FOLLOWER));
            }
        }
        return members;
    }

    /**
     * Replaces the members, adding or removing at most one voter. Completes when new members have caught up and the change
     * has committed. Fails unless this member is the leader.
     */
    public CompletableFuture<Void> change(List<RaftMember> members) {
        return client.setMembers(division.get().getRaftConf(), members);
    }

    /** Fails a change that is still waiting for its new member to catch up, and returns whether there was one. */
    public boolean interruptInitialSync() {
        return InitialSync.interrupt(division.get());
    }

    /** Names the members that this leader has or is about to add. It does not shut them down as removed when they request votes. */
    public void setConfiguredMembers(Collection<UUID> members) {
        requests.setConfiguredMembers(members);
    }

    /** Whether a leader is replicating to this member, but has not yet made it part of the group. */
    public boolean isBeingAdded() {
        DivisionInfo info = division.get().getInfo();
        return info.getLifeCycleState() == LifeCycle.State.STARTING && info.getLeaderId() != null;
    }

    /** Whether this member has received the configuration that added it, which a majority can commit without it. */
    public boolean isSettled() {
        RaftServer.Division self = division.get();
        var configuration = self.getRaftConf();
        return self.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
                && configuration.getPreviousPeers().isEmpty()
                && configuration.getPeer(self.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) != null;
    }

    /** Whether this member's removal is in its log. A voter still votes, in case the removal was interrupted. */
    public boolean isLeaving() {
        return JointConfiguration.isLeaving(division.get());
    }

    /** Returns the milliseconds since each follower's last reply. Empty unless this member is the leader. */
    public Map<UUID, Long> silence() {
        return timeout.silence();
    }

    /** Returns the least number of members that store an entry when it commits. */
    public int majority() {
        return division.get().getRaftConf().getCurrentPeers().size() / 2 + 1;
    }

    /** Whether a majority has replied to this leader within twice the election timeout. */
    public boolean reachesMajority() {
        Map<UUID, Long> silence = silence();
        var voters = division.get().getRaftConf().getCurrentPeers();
        long replying = voters.stream()
                .filter(peer -> silence.getOrDefault(RaftMember.idOf(peer.getId()), 0L) / 2 < timeout.millis())
                .count();
        return 2 * replying > voters.size();
    }
}
