package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.Collection;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.jspecify.annotations.NullMarked;

/** Lets elections succeed during a membership change, when the configuration has both the old and the new members. */
@NullMarked
public final class JointConfiguration {
    private JointConfiguration() {}

    /** Whether a member votes in the newest configuration. */
    static boolean isVoter(RaftServer.Division division, RaftPeerId member) {
        return contains(division.getRaftConf().getCurrentPeers(), member);
    }

    /** Whether a member is in the old or the new configuration, with or without a vote. */
    static boolean isMember(RaftServer.Division division, RaftPeerId member) {
        return division.getRaftConf().getPeer(member, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) != null;
    }

    /** Whether this member is only in the old configuration. A removed one stays so, because it is not sent the end of the change. */
    public static boolean isLeaving(RaftServer.Division division) {
        var configuration = division.getRaftConf();
        RaftPeerId self = division.getId();
        return configuration.getPeer(self, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) != null
                && !contains(configuration.getCurrentPeers(), self)
                && !contains(configuration.getCurrentPeers(RaftPeerRole.LISTENER), self);
    }

    /** Lets a new voter stand for election, since it may have the longest log. Ratis would wait for a leader to finish the change. */
    public static void activateNewVoter(RaftServer.Division division) throws IOException {
        synchronized (division) { // Ratis's own lock
            if (!division.getRaftConf().getPreviousPeers().isEmpty() && isVoter(division, division.getId())) {
                RatisInternals.startAsFollower(division);
            }
        }
    }

    /**
     * Makes a candidate use only the new members from its next round on. Ratis does so with a leader's first entry, but fails
     * before that if a member is both a voter and a non-voter. This is safe because a change adds or removes at most one voter,
     * so any old majority overlaps any new one.
     */
    public static void leaveAsCandidate(RaftServer.Division division, boolean preVote) throws IOException {
        if (division.getRaftConf().getPreviousPeers().isEmpty()) {
            return;
        }
        synchronized (division) {
            var joint = division.getRaftConf();
            // A sole old voter can win without the added one, but only in the joint configuration.
            boolean keep = preVote && joint.getPreviousPeers().size() == 1;
            if (division.getInfo().isCandidate() && !keep) {
                var entry = LogProtoUtils.toLogEntryProto(joint, null, joint.getLogEntryIndex()).toBuilder();
                entry.getConfigurationEntryBuilder().clearOldPeers().clearOldListeners();
                RatisInternals.useConfiguration(division, LogProtoUtils.toRaftConfiguration(entry.build()));
            }
        }
    }

    private static boolean contains(Collection<RaftPeer> peers, RaftPeerId member) {
        for (RaftPeer peer : peers) {
            if (peer.getId().equals(member)) {
                return true;
            }
        }
        return false;
    }
}
