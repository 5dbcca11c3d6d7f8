package io.ostraka.replicaset;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of a running member from being primary. Both have the same ID, so the others would grant the copy their
 * votes, but send clients to the original. Either can start first. Thread-safe.
 */
@NullMarked
final class DuplicateMember {
    static final String REMEDY = "A copy of another member's files cannot join. See docs/runbooks/lost-disk.md.";

    private static final Logger LOG = LoggerFactory.getLogger(DuplicateMember.class);

    private final ReplicaSet set;

    /** The group in which this process is a duplicate. A forced reconfiguration replaces it. */
    private volatile @Nullable RaftGroup duplicateIn;

    private volatile boolean atOtherAddress;

    DuplicateMember(ReplicaSet set) {
        this.set = set;
    }

    /** Whether this copy runs at a third member's address, where scripts would take it for a healthy secondary. */
    boolean displacesMember() {
        return atOtherAddress
                && set.raft().filter(raft -> raft.equals(duplicateIn)).isPresent();
    }

    void clear() {
        duplicateIn = null;
        set.raft().ifPresent(raft -> raft.elections().setDuplicate(false));
    }

    /** Checks for an original, unless this process is known to be the member. */
    void poll(RaftGroup raft, Operation operation) {
        if (raft.equals(duplicateIn) || (!follows(raft) && set.identity().hasUnconfirmedAddress())) {
            update(raft, operation);
        }
    }

    private boolean follows(RaftGroup raft) {
        return raft.elections()
                .leader()
                .filter(id -> !id.equals(set.parts().self()))
                .isPresent();
    }

    private void update(RaftGroup raft, Operation operation) {
        if (!raft.equals(duplicateIn)) {
            detect(raft, operation);
        } else if (follows(raft) && !set.identity().isDuplicate(operation)) {
            clear(); // The member has moved here.
            set.group().tell();
        }
        if (raft.equals(duplicateIn) && raft.leadership().isPresent()) {
            set.handOver().stepDown(ReplicaSet.ASKS_MILLIS, 0, /* force= */ true, operation);
        }
    }

    /** Withdraws this process from elections if its original is running. */
    void detect(RaftGroup raft, Operation operation) {
        if (raft.membership().members().size() > 1 && set.identity().isDuplicate(operation)) {
            raft.elections().setDuplicate(true);
            duplicateIn = raft;
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_911,
                    "This member of {replicaSet} is a copy of a running member and will not stand for election. See docs/runbooks/lost-disk.md.",
                    set.name());
            atOtherAddress = set.config().stream()
                    .flatMap(config -> config.members().stream())
                    .anyMatch(member -> set.identity().runsAt(set.addressOf(member), operation));
            set.group().tell();
        }
    }
}
