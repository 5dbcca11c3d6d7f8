package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resyncs an electable member that has lost its data, while there is no primary. An interim leader
 * cannot write, so the next primary stores the new member ID. Used by one task.
 */
@NullMarked
final class InterimResync {
    private static final Logger LOG = LoggerFactory.getLogger(InterimResync.class);

    private final ReplicaSet set;

    /** The time that a term's leader has to start a resync. */
    private record GracePeriod(long term, Deadline end) {}

    private @Nullable GracePeriod grace;

    InterimResync(ReplicaSet set) {
        this.set = set;
    }

    /** Runs a round if this member is an interim leader, or may have to replace one. */
    void poll(RaftGroup raft, Operation operation) {
        StoredConfig known = set.known().orElseThrow(ReplicaSet::notInitialized);
        if (raft.elections().isInterimLeader()) {
            resync(raft, known, operation);
        } else if (raft.elections().followsInterimLeader()
                && set.self().filter(ReplicaSetConfig.Member::votes).isPresent()
                && mustLead(raft, known, operation)) {
            try {
                raft.elections().replaceInterimLeader();
            } catch (IOException e) {
                LOG.debug("Replacing the interim leader will be retried", e);
            }
        }
    }

    private void resync(RaftGroup raft, StoredConfig known, Operation operation) {
        for (ReplicaSetConfig.Member member : otherElectableMembers(known)) {
            try {
                probe(known, member, operation).ifPresent(found -> {
                    MemberReplacement.checkJoining(set, found);
                    set.changes().membership.replaceVoter(raft, known, member, found.id(), operation);
                });
            } catch (CommandException e) {
                LOG.debug("The resync of {} will be retried", member.host(), e);
            }
        }
    }

    /** Whether this member reaches an electable one that no leader is resyncing. An empty member cannot request votes. */
    private boolean mustLead(RaftGroup raft, StoredConfig known, Operation operation) {
        List<ReplicaSetConfig.Member> electable = otherElectableMembers(known);
        boolean waiting = electable.stream()
                .anyMatch(member -> probe(known, member, operation)
                        .filter(found -> found.state() != MemberState.PRIMARY
                                && (known.member(found.id()).isEmpty()
                                        || raft.membership().members().stream()
                                                .noneMatch(
                                                        present -> present.id().equals(found.id()))))
                        .isPresent());

        if (!waiting || !isLeaderIdle(raft, known, operation)) {
            grace = null;
            return false;
        }
        GracePeriod current = grace;
        if (current == null || current.term() != raft.elections().term()) {
            // Each of the leader's probes can take until its timeout.
            long millis = (electable.size() + 1) * ReplicaSet.ASKS_MILLIS;
            current = new GracePeriod(
                    raft.elections().term(), Deadline.in(set.parts().clock(), millis));
            grace = current;
        }
        return current.end().hasPassed();
    }

    private boolean isLeaderIdle(RaftGroup raft, StoredConfig known, Operation operation) {
        return raft.elections()
                .leader()
                .flatMap(known::member)
                .flatMap(leader -> set.monitor().probe(leader, operation))
                .filter(MemberProbe::isIdleInterimLeader)
                .isPresent();
    }

    private List<ReplicaSetConfig.Member> otherElectableMembers(StoredConfig known) {
        return known.config().members().stream()
                .filter(member -> member.isElectable()
                        && !set.parts().self().equals(known.ids().get(member.id())))
                .toList();
    }

    /** Returns the process at a member's address, if it is that member or can replace it. */
    private Optional<MemberProbe> probe(StoredConfig known, ReplicaSetConfig.Member member, Operation operation) {
        return set.monitor()
                .probeHost(set.addressOf(member), operation)
                .filter(found -> known.member(found.id())
                        .map(configured -> configured.id() == member.id())
                        .orElseGet(() -> MemberReplacement.isReplacement(set, found)));
    }
}
