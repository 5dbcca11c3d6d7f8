package io.ostraka.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The part of {@code recoverCluster} that runs on the most recent survivor of one replica set.
 *
 * @param group the Raft group that the plan has seen
 * @param survivors the addresses of the members to keep, including this one
 * @param lost the silent voters, and the hosts of a rival copy
 * @param inspection runs after the log is applied and before the member serves. It must be quick, and must not throw.
 */
@NullMarked
public record PlannedRecovery(
        String group,
        List<String> survivors,
        List<String> lost,
        boolean mayLoseWrites,
        Supplier<RecoveryRecord.Inspection> inspection) {

    /** Makes this member the primary of the survivors. Throws, and changes nothing, if the plan no longer applies. */
    public void run(ReplicaSet set, Operation operation) {
        if (!group.equals(set.raft().map(raft -> raft.incarnation().toString()).orElse(""))) {
            throw outdated(set, "another recovery has replaced its members");
        }
        ReplicaSetConfig wanted = configuration(set);
        if (set.raft().isPresent()) {
            var _ = new ForcedReconfiguration(set, wanted, Optional.of(this), operation).run();
        } else {
            set.changes().reconfigureOnPrimary(wanted, true, operation);
        }
    }

    static CommandException outdated(ReplicaSet set, String reason) {
        return ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                "Cannot recover %s: %s. Repeat the command.", set.name(), reason);
    }

    private ReplicaSetConfig configuration(ReplicaSet set) {
        ReplicaSetConfig present = set.config().orElseThrow(ReplicaSet::notInitialized);
        ReplicaSetConfig.Member self = set.self().orElseThrow(() -> outdated(set, "this member has left it"));
        List<ReplicaSetConfig.Member> members = new ArrayList<>();
        for (ReplicaSetConfig.Member member : present.members()) {
            if (member.equals(self) && !member.isElectable()) {
                // Only a primary can give its writes to the others.
                members.add(new ReplicaSetConfig.Member(
                        member.id(), member.host(), 1, true, false, member.tags(), member.horizons()));
            } else if (survivors.contains(member.host())) {
                members.add(member);
            }
        }
        return present.withMembers(members);
    }
}
