package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.simulation.Deployment;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The first steps of a run that starts with an unsharded replica set. Its streams and snapshot times stay in use afterwards. */
@NullMarked
final class ReplicaSetStart {
    /** The actions that need no cluster. */
    static final List<Action> ACTIONS = Stream.of(
                    WriteActions.ALL,
                    ShapeActions.ALL,
                    ScriptActions.ALL,
                    List.of(MaintenanceActions.COMPACT, MaintenanceActions.EXPIRE, MaintenanceActions.STEP_DOWN))
            .flatMap(List::stream)
            .toList();

    static final Action BECOME_SHARD = new Action(
            "become the first shard", 0, "", turn -> !turn.cluster().hasRouters(), ReplicaSetStart::becomeShard);

    private ReplicaSetStart() {}

    static boolean allows(Action action) {
        return ACTIONS.contains(action) || action.equals(BECOME_SHARD);
    }

    private static void becomeShard(Turn turn) {
        Cluster cluster = turn.cluster();
        Deployment deployment = cluster.deployment();
        write(turn);
        cluster.transcript().add("start a cluster, and restart " + Deployment.FIRST_SHARD + " with --shardsvr");
        deployment.startCluster();
        for (int member = 0; member < deployment.members(Deployment.FIRST_SHARD).size(); member++) {
            MaintenanceActions.restart(cluster, Deployment.FIRST_SHARD, member);
            write(turn);
        }
        deployment.replicaSets().forEach(name -> deployment.members(name).forEach(cluster::configure));
        cluster.switchToRouters();
        TopologyActions.addShard(cluster, Deployment.FIRST_SHARD);
        cluster.configureSharding();
        for (String name : TopologyActions.absent(cluster)) {
            if (!name.equals(Deployment.CONFIG) && turn.random().nextInt(4) > 0) {
                TopologyActions.addShard(cluster, name);
            }
        }
    }

    /** The streams get these events only from a router. */
    private static void write(Turn turn) {
        if (turn.exists()) {
            WriteActions.any(turn);
        }
    }
}
