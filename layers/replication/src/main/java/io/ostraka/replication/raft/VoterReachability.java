package io.ostraka.replication.raft;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks which voters this member can connect to. Behind a firewall or without DNS, it still replicates over the leader's
 * connections, but cannot request votes. Thread-safe.
 */
@NullMarked
final class VoterReachability {
    private final Map<RaftPeerId, Boolean> reached = new ConcurrentHashMap<>();
    private final Set<RaftPeerId> probing = ConcurrentHashMap.newKeySet();

    void record(RaftPeerId voter, boolean success) {
        reached.put(voter, success);
    }

    /** Whether the latest attempts failed for so many voters that the rest are no majority. */
    boolean isIsolated(RaftServer.Division division) {
        return !reachesMajority(division, true);
    }

    /** Tries to connect in the background, unless a majority has been reached. */
    void probe(RaftServer.Division division, Predicate<RaftPeerId> connects) {
        if (reachesMajority(division, false)) {
            return;
        }
        for (RaftPeer voter : division.getRaftConf().getCurrentPeers()) {
            RaftPeerId id = voter.getId();
            if (!id.equals(division.getId()) && !reached.getOrDefault(id, false) && probing.add(id)) {
                Thread.startVirtualThread(() -> {
                    try {
                        record(id, connects.test(id));
                    } finally {
                        probing.remove(id);
                    }
                });
            }
        }
    }

    private boolean reachesMajority(RaftServer.Division division, boolean countUntried) {
        var voters = division.getRaftConf().getCurrentPeers();
        int count = 0;
        for (RaftPeer voter : voters) {
            if (voter.getId().equals(division.getId()) || reached.getOrDefault(voter.getId(), countUntried)) {
                count++;
            }
        }
        return 2 * count > voters.size();
    }
}
