package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.testing.Seeds;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs generated steps on a cluster of hosts, while hosts restart and are replaced. */
@Tag("long")
@Timeout(900)
class HostCombinationTest {
    private static final Action RESTART = new Action("restart a host", 0, "", Action.EXISTS, turn -> {
        int host = turn.random()
                .nextInt(turn.cluster().deployment().members(Deployment.CONFIG).size());
        interrupt(turn.cluster(), "restart host " + host, hosts -> hosts.restartHost(host));
    });
    private static final Action REPLACE = new Action(
            "replace a host",
            0,
            "",
            Action.SHARDED,
            turn -> interrupt(turn.cluster(), "replace the last host", HostDeployment::replaceLastHost));

    private static void interrupt(Cluster cluster, String description, Consumer<HostDeployment> change) {
        HostDeployment hosts = (HostDeployment) cluster.deployment();
        cluster.transcript().interrupt(description);
        change.accept(hosts);
        cluster.close();
        hosts.replicaSets().forEach(name -> hosts.members(name).forEach(cluster::configure));
    }

    @Test
    void everyMemberAgreesWithTheModel() {
        Setup setup = new Setup(Seeds.fixed(1), 3, Setup.Scale.SMALL, new Setup.Cleanup(2, 1), true, 0);
        List<Action> actions = List.of(KeyActions.SHARD, ChunkActions.MOVE, WriteActions.MIXED, RESTART, REPLACE);

        Run.Outcome outcome =
                Run.cover(setup, HostDeployment::run, actions, Set.of("shardCollection", "moveChunk")::contains);

        outcome.failure().ifPresent(failure -> {
            Seeds.failed(setup.seed());
            throw new AssertionError(setup + " failed after these commands:\n" + outcome.transcript(), failure);
        });
    }
}
