package io.ostraka.replicaset;

import static io.ostraka.core.error.ErrorCode.NODE_NOT_FOUND;

import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftMember;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Rejects a change of voters that would cost the primary its majority. Only a forced reconfiguration could undo it. */
@NullMarked
final class QuorumCheck {
    private QuorumCheck() {}

    /** Throws NodeNotFound if the new configuration would have no reachable majority. */
    static void run(ReplicaSet set, StoredConfig previous, StoredConfig next, Operation operation) {
        List<RaftMember> after = members(next);
        List<RaftMember> missing = missingVoters(set, members(previous), after, operation);
        if (!missing.isEmpty()) {
            int voters = voters(after).size();
            throw NODE_NOT_FOUND.because(
                    "Quorum check failed because not enough voting nodes responded; required %d but only %d responded."
                            + " Repair or remove the members that are unreachable or out of disk space first: %s",
                    voters / 2 + 1,
                    voters - missing.size(),
                    missing.stream().map(RaftMember::address).toList());
        }
    }

    /** Whether one step of the Raft group is safe. Until an initial sync ends, its voters differ from the configured ones. */
    static boolean allows(ReplicaSet set, List<RaftMember> before, List<RaftMember> after, Operation operation) {
        return missingVoters(set, before, after, operation).isEmpty();
    }

    /** Returns the unreachable voters if they prevent the change. Removing an unreachable voter or adding a reachable one always passes. */
    private static List<RaftMember> missingVoters(
            ReplicaSet set, List<RaftMember> before, List<RaftMember> after, Operation operation) {
        List<RaftMember> added = votersOnlyIn(after, before);
        List<RaftMember> removed = votersOnlyIn(before, after);
        if (added.isEmpty() && removed.isEmpty()) {
            return List.of();
        }
        // Silent members come last, because probing one can take until the timeout.
        Map<UUID, Long> silence =
                set.raft().map(raft -> raft.membership().silence()).orElse(Map.of());
        List<RaftMember> voters = new ArrayList<>(voters(after));
        voters.sort(Comparator.comparingLong(voter -> silence.getOrDefault(voter.id(), 0L)));
        int responding = 0;
        List<RaftMember> unreachable = new ArrayList<>();
        for (RaftMember voter : voters) {
            if (!responds(set, voter, operation)) {
                unreachable.add(voter);
            } else if (++responding > voters.size() / 2) {
                return List.of();
            }
        }
        return added.stream().anyMatch(unreachable::contains)
                        || removed.stream().anyMatch(voter -> responds(set, voter, operation))
                ? unreachable
                : List.of();
    }

    /** A member with a full or stalled disk stores no entries, so it counts as unreachable. */
    private static boolean responds(ReplicaSet set, RaftMember member, Operation operation) {
        return member.id().equals(set.parts().self())
                || set.monitor()
                        .probeHost(member.address(), operation)
                        .filter(probe -> probe.id().equals(member.id())
                                && !MemberDisks.isPaused(probe.status())
                                && !MemberDisks.isStalled(probe.status()))
                        .isPresent();
    }

    private static List<RaftMember> votersOnlyIn(List<RaftMember> members, List<RaftMember> others) {
        List<UUID> excluded = voters(others).stream().map(RaftMember::id).toList();
        return voters(members).stream()
                .filter(voter -> !excluded.contains(voter.id()))
                .toList();
    }

    private static List<RaftMember> voters(List<RaftMember> members) {
        return members.stream().filter(RaftMember::votes).toList();
    }

    private static List<RaftMember> members(StoredConfig known) {
        return known.config().members().stream()
                .map(member -> new RaftMember(
                        Objects.requireNonNull(known.ids().get(member.id())), member.host(), 0, member.votes()))
                .toList();
    }
}
