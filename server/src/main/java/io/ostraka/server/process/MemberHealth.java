package io.ostraka.server.process;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.Health.Problem;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.sharding.state.StoredRows;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The health checks of a replica set member. */
@NullMarked
final class MemberHealth {
    private MemberHealth() {}

    static void addTo(Health health, MemberProcess.Kind kind, Member member, ClusterRole cluster) {
        ReplicaSet set = member.set();
        health.add(() -> replication(set));
        Path directory = member.settings().folder().toAbsolutePath();
        health.add(() -> stalledDisk(set, directory));
        DivergedFiles diverged = new DivergedFiles(directory);
        health.add(() -> diverged.warning().map(message -> Problem.warning("divergedFiles", message)));
        if (kind == MemberProcess.Kind.ALONE) {
            health.add(() -> Optional.of(Problem.notReady("notAShard", NOT_A_SHARD))
                    .filter(_ -> member.settings().opening().waits() && hasShardData(member)));
        } else {
            health.add(() -> set.identity()
                    .whyDetached()
                    .or(() -> cluster.binding().flatMap(BindingCheck::whyReplaced))
                    .map(reason -> Problem.warning("detached", reason)));
            health.add(() -> cluster.clusterMismatch().map(reason -> Problem.warning("otherCluster", reason)));
        }
    }

    static final String NOT_A_SHARD =
            "This member has a shard's data, but was started without --shardsvr. As primary, it would reject the routers' requests. If the shard was removed from its cluster, remove the document shardIdentity from admin.system.version.";

    static boolean hasShardData(Member member) {
        try (Snapshot snapshot = member.snapshot()) {
            return StoredRows.get(snapshot, new Namespace("admin", "system.version"), ShardIdentity.ID)
                    .isPresent();
        }
    }

    private static Optional<Problem> stalledDisk(ReplicaSet set, Path directory) {
        return set.raft()
                .filter(RaftGroup::isDiskStalled)
                .map(raft -> Problem.warning(
                        "diskStalled",
                        "The disk of " + directory + " has not completed a write for " + raft.diskWaitMillis() / 1000
                                + " seconds. See docs/runbooks/stalled-disk.md."));
    }

    private static Optional<Problem> replication(ReplicaSet set) {
        if (set.standalone().isMaintenance()) {
            return Optional.empty();
        }
        MemberState state = set.standalone().awaitsInitiate() ? MemberState.STARTUP : set.state();
        return switch (state) {
            case PRIMARY, SECONDARY ->
                set.catchUp()
                        .obstacle()
                        .map(reason -> Problem.notReady("notCaughtUp", "This member is not ready: " + reason + "."));
            case STARTUP ->
                Optional.of(
                        Problem.notReady(
                                "notInitiated",
                                "This member is in no replica set yet. If it lost its data and the others have no primary, see docs/runbooks/lost-majority.md."));
            default -> Optional.of(Problem.notReady("notServing", "This member is in state " + state + "."));
        };
    }
}
