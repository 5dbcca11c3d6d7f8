package io.ostraka.node.set;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import io.ostraka.storage.StorageFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands over to a member with a higher priority, which Ratis does only while there are no writes. Any healthy member
 * outranks a primary that has read a damaged file, because its background tasks may never succeed. Not thread-safe.
 */
@NullMarked
public final class PriorityTakeover {
    private static final Logger LOG = LoggerFactory.getLogger(PriorityTakeover.class);
    private static final long MAX_LAG_MILLIS = 1_000;

    /** Lets the command that elected this primary or changed the priorities reply first. */
    private static final int FIRST_DELAY_POLLS = 3;

    /** Writes wait during a handover, so a failed one is not repeated at once. */
    private static final int RETRY_DELAY_POLLS = 60;

    private final ReplicaSet set;
    private int remainingPolls = FIRST_DELAY_POLLS;

    public PriorityTakeover(ReplicaSet set) {
        this.set = set;
    }

    /** Hands over if a preferred member has caught up. The primary calls this about once a second. */
    public void poll(Operation operation) {
        Set<UUID> preferred = set.raft()
                .filter(raft -> !raft.files().isLocked())
                .map(this::preferredMembers)
                .orElse(Set.of());
        remainingPolls = Math.max(remainingPolls - 1, preferred.isEmpty() ? FIRST_DELAY_POLLS : 0);
        if (remainingPolls > 0) {
            return;
        }
        try {
            Optional<StorageFailure> damage = set.parts().engine().damage();
            Set<UUID> eligible = damage.isEmpty() ? preferred : stableSuccessors(preferred, operation);
            new SuccessorSearch(set, probe -> damage.isEmpty() || probe.canReplaceDamagedPrimary())
                    .find(eligible::contains, MAX_LAG_MILLIS, operation)
                    .ifPresent(successor -> {
                        damage.ifPresent(error -> LogEvent.log(
                                LOG.atError(),
                                20_001_381,
                                "Stepping down because a file is damaged. Resync this member: {reason}",
                                error.getMessage()));
                        set.handOver().to(successor, operation);
                    });
        } catch (CommandException e) {
            remainingPolls = RETRY_DELAY_POLLS;
            if (set.group().leadership().isPresent()) {
                LogEvent.log(LOG.atInfo(), 20_001_031, "Priority takeover failed: {reason}", e.getMessage());
            }
        }
    }

    /** Omits the members that would hand over to one of an earlier release, which would hand back to this one. */
    private Set<UUID> stableSuccessors(Set<UUID> candidates, Operation operation) {
        KnownSet known = set.known().orElseThrow(ReplicaSet::notInitialized);
        double minPriority = candidates.stream()
                .flatMap(id -> known.member(id).stream())
                .filter(member -> set.probe(member, operation)
                        .filter(MemberProbe::ignoresDamage)
                        .isPresent())
                .mapToDouble(SetConfig.Member::priority)
                .max()
                .orElse(0);
        return candidates.stream()
                .filter(id -> known.member(id)
                        .filter(member -> member.priority() >= minPriority)
                        .isPresent())
                .collect(Collectors.toSet());
    }

    /** Returns the reachable members that outrank this one. Raft's priorities already leave out frozen, full and damaged members. */
    private Set<UUID> preferredMembers(RaftGroup raft) {
        List<RaftMember> members = raft.membership().members();
        Map<UUID, Long> silence = raft.membership().silence();
        int own = members.stream()
                .filter(member -> member.id().equals(set.parts().self()))
                .mapToInt(RaftMember::priority)
                .findFirst()
                .orElse(Integer.MAX_VALUE);
        boolean damaged = set.parts().engine().damage().isPresent();
        return members.stream()
                .filter(member -> member.priority() > (damaged ? 0 : own))
                .map(RaftMember::id)
                .filter(id -> silence.getOrDefault(id, Long.MAX_VALUE) < ReplicaSet.ASKS_MILLIS)
                .collect(Collectors.toSet());
    }
}
