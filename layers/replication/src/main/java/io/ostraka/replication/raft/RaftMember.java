package io.ostraka.replication.raft;

import io.ostraka.core.check.Check;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * One member of a group.
 *
 * @param id its own for ever: a member whose data were wiped comes back with another
 * @param address {@code host:port}
 * @param priority the priority in Ratis, which should be equal for all voters: a higher one can veto elections
 * @param votes whether it counts for majorities and may lead
 */
public record RaftMember(UUID id, String address, int priority, boolean votes) {
    public RaftMember {
        Check.that(priority >= 0, "a priority is not negative");
    }

    /** The same member, found elsewhere. */
    public RaftMember at(String other) {
        return new RaftMember(id, other, priority, votes);
    }

    /** The same member with another priority. */
    public RaftMember withPriority(int other) {
        return new RaftMember(id, address, other, votes);
    }

    RaftPeerId peerId() {
        return RaftPeerId.valueOf(id.toString());
    }

    RaftPeer peer() {
        return RaftPeer.newBuilder()
                .setId(peerId())
                .setAddress(address)
                .setPriority(priority)
                .setStartupRole(votes ? RaftPeerRole.FOLLOWER : RaftPeerRole.LISTENER)
                .build();
    }

    static RaftMember of(RaftPeer peer, boolean votes) {
        return new RaftMember(idOf(peer.getId()), peer.getAddress(), peer.getPriority(), votes);
    }

    static UUID idOf(RaftPeerId id) {
        return UUID.fromString(id.toString());
    }
}
