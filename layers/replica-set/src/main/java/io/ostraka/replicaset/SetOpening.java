package io.ostraka.replicaset;

import io.ostraka.replication.LocalGroup;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.replication.raft.RaftLimits;
import io.ostraka.replication.raft.RaftTimes;
import io.ostraka.wire.client.ClusterClient;
import java.util.function.Supplier;

/**
 * How a member's set is opened.
 *
 * @param waits whether a member without data waits to be initiated or added; otherwise it is a set of its own at once
 * @param alone how a set of its own is opened
 * @param client how it speaks to the other members; asked when there are any
 */
public record SetOpening(
        boolean waits, Alone alone, Supplier<ClusterClient> client, RaftTimes times, RaftLimits limits) {
    /** Opens the group of a member that is its only one. */
    @FunctionalInterface
    public interface Alone {
        /** As {@link LocalGroup#open}. */
        ReplicaGroup open(String name, ReplicatedState state, byte[] noOp, ReplicationLimits limits);
    }

    /** A set of its own, without anybody to speak to. */
    public static final SetOpening ALONE = new SetOpening(
            false,
            LocalGroup::open,
            () -> {
                throw new IllegalStateException("this member has no connections to others");
            },
            RaftTimes.DEFAULT,
            RaftLimits.DEFAULT);
}
