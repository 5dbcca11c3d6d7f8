package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Suspends the election timer of a member that has no vote in its own newest configuration. Ratis would close it at its next
 * election timeout, even if it remains a member or an interrupted addition or removal needs its vote. Thread-safe.
 */
@NullMarked
public final class DemotionGuard {

    /** The count of running requests that this class has incremented. The timer expires only at zero. */
    private volatile @Nullable AtomicInteger suspended;

    /** Whether a member has no vote in the newest configuration. */
    public static boolean isNonVoter(RaftServer.Division division, RaftPeerId member) {
        return division.getRaftConf().getCurrentPeers(RaftPeerRole.LISTENER).stream()
                .anyMatch(peer -> peer.getId().equals(member));
    }

    /** Call this after each request that may have changed the configuration or replaced the timer. */
    public void update(RaftServer.Division division) throws IOException {
        if (suspended == null && !isDemoted(division)) {
            return;
        }
        synchronized (division) { // Ratis checks the timer under this lock.
            AtomicInteger previous = suspended;
            AtomicInteger next = isDemoted(division) ? RatisInternals.runningRequests(division) : null;
            if (next != null) {
                next.incrementAndGet();
            }
            if (previous != null) {
                previous.decrementAndGet();
            }
            suspended = next;
        }
    }

    private static boolean isDemoted(RaftServer.Division division) {
        return division.getInfo().isFollower() && !JointConfiguration.isVoter(division, division.getId());
    }
}
