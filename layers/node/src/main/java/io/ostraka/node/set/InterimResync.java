package io.ostraka.node.set;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.replication.raft.RaftGroup;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resyncs an electable member that has lost its data, while a member with priority 0 leads the Raft group. That leader
 * cannot write, so the next primary stores the new member ID. Thread-safe.
 */
@NullMarked
final class InterimResync {
    private static final Logger LOG = LoggerFactory.getLogger(InterimResync.class);

    private final ReplicaSet set;
    private final AtomicBoolean running = new AtomicBoolean();

    InterimResync(ReplicaSet set) {
        this.set = set;
    }

    /** Starts a round in the background if this member is an interim leader. */
    void poll(RaftGroup raft) {
        if (raft.control().leadsWithPriorityZero() && running.compareAndSet(false, true)) {
            Thread.startVirtualThread(() -> {
                try {
                    set.known().ifPresent(known -> resync(raft, known));
                } catch (CommandException | RaftFailure e) {
                    LOG.debug("The resync of an electable member will be retried", e);
                } finally {
                    running.set(false);
                }
            });
        }
    }

    private void resync(RaftGroup raft, KnownSet known) {
        Operation operation = Operation.ofProcess(
                "resync", "admin", Deadline.never(set.parts().clock()));
        KnownSet next = MemberReplacement.find(set, known, SetConfig.Member::isElectable, operation)
                .orElse(known);
        for (UUID id : next.ids().values()) {
            if (known.member(id).isEmpty()) {
                set.changes().membership.addVoter(raft, id, next.member(id).orElseThrow(), operation);
                return;
            }
        }
    }
}
