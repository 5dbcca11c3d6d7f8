package io.ostraka.node.set;

import static io.ostraka.core.error.ErrorCode.NODE_NOT_FOUND;

import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Rejects a change of voters that would cost the primary its majority. Only a forced reconfiguration could undo it. */
@NullMarked
final class QuorumCheck {
    private QuorumCheck() {}

    /** Throws NodeNotFound. Removing an unreachable voter or adding a reachable one always passes. */
    static void run(ReplicaSet set, KnownSet previous, KnownSet next, Operation operation) {
        List<UUID> before = voters(previous);
        List<UUID> after = voters(next);
        if (before.containsAll(after) && after.containsAll(before)) {
            return;
        }
        int required = after.size() / 2 + 1;
        int responding = 0;
        List<UUID> unreachable = new ArrayList<>();
        for (UUID voter : after) {
            if (!responds(set, next, voter, operation)) {
                unreachable.add(voter);
            } else if (++responding == required) {
                return;
            }
        }
        if (!before.containsAll(unreachable)
                || before.stream()
                        .anyMatch(voter -> !after.contains(voter) && responds(set, previous, voter, operation))) {
            throw NODE_NOT_FOUND.because(
                    "Quorum check failed because not enough voting nodes responded; required %d but only %d responded."
                            + " Start or remove the unreachable members first: %s",
                    required,
                    responding,
                    unreachable.stream().map(voter -> host(next, voter)).toList());
        }
    }

    private static boolean responds(ReplicaSet set, KnownSet known, UUID member, Operation operation) {
        return member.equals(set.parts().self())
                || MemberProbe.of(set, host(known, member), operation)
                        .filter(probe -> probe.id().equals(member))
                        .isPresent();
    }

    private static String host(KnownSet known, UUID member) {
        return known.member(member).orElseThrow().host();
    }

    private static List<UUID> voters(KnownSet known) {
        return known.config().members().stream()
                .filter(SetConfig.Member::votes)
                .map(member -> Objects.requireNonNull(known.ids().get(member.id())))
                .toList();
    }
}
