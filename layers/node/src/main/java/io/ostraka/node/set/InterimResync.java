package io.ostraka.node.set;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftFailure;
import io.ostraka.replication.raft.RaftGroup;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resyncs an electable member that has lost its data, while there is no primary. An interim leader
 * cannot write, so the next primary stores the new member ID. Thread-safe.
 */
@NullMarked
final class InterimResync {
    private static final Logger LOG = LoggerFactory.getLogger(InterimResync.class);

    private final ReplicaSet set;
    private final AtomicBoolean running = new AtomicBoolean();

    /** The time that a term's leader has to start a resync. */
    private record GracePeriod(long term, Deadline end) {}

    private volatile @Nullable GracePeriod grace;

    InterimResync(ReplicaSet set) {
        this.set = set;
    }

    /** Starts a round in the background if this member is an interim leader, or may have to replace one. */
    void poll(RaftGroup raft) {
        boolean needed = raft.elections().isInterimLeader() || raft.elections().followsInterimLeader();
        if (needed && running.compareAndSet(false, true)) {
            Thread.startVirtualThread(() -> {
                try {
                    run(raft);
                } catch (CommandException | RaftFailure | IOException e) {
                    LOG.debug("The resync of an electable member will be retried", e);
                } finally {
                    running.set(false);
                }
            });
        }
    }

    private void run(RaftGroup raft) throws IOException {
        Operation operation = Operation.ofProcess(
                "resync", "admin", Deadline.never(set.parts().clock()));
        KnownSet known = set.known().orElseThrow(ReplicaSet::notInitialized);
        if (raft.elections().isInterimLeader()) {
            resync(raft, known, operation);
        } else if (set.self().filter(SetConfig.Member::votes).isPresent() && mustLead(raft, known, operation)) {
            raft.elections().replaceInterimLeader();
        }
    }

    private void resync(RaftGroup raft, KnownSet known, Operation operation) {
        for (SetConfig.Member member : otherElectableMembers(known)) {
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
    private boolean mustLead(RaftGroup raft, KnownSet known, Operation operation) {
        List<SetConfig.Member> electable = otherElectableMembers(known);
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

    private boolean isLeaderIdle(RaftGroup raft, KnownSet known, Operation operation) {
        return raft.elections()
                .leader()
                .flatMap(known::member)
                .flatMap(leader -> set.probe(leader, operation))
                .filter(MemberProbe::isIdleInterimLeader)
                .isPresent();
    }

    private List<SetConfig.Member> otherElectableMembers(KnownSet known) {
        return known.config().members().stream()
                .filter(member -> member.isElectable()
                        && !set.parts().self().equals(known.ids().get(member.id())))
                .toList();
    }

    /** Returns the process at a member's address, if it is that member or can replace it. */
    private Optional<MemberProbe> probe(KnownSet known, SetConfig.Member member, Operation operation) {
        return MemberProbe.of(set, set.addressOf(member), operation)
                .filter(found -> known.member(found.id())
                        .map(configured -> configured.id() == member.id())
                        .orElseGet(() -> MemberReplacement.isReplacement(set, found)));
    }
}
