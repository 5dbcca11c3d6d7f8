package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.acceptance.support.ChildProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Backs a real cluster up, restores it as a second one, and compares that with the model. */
final class Restores {
    private Restores() {}

    static void check(Turn turn) {
        Cluster cluster = turn.cluster();
        cluster.transcript().add("back up and restore");
        Map<String, Integer> ports = new LinkedHashMap<>(Map.of(Deployment.CONFIG, ChildProcess.freePorts(1)));
        cluster.shards().forEach(shard -> ports.computeIfAbsent(shard, _ -> ChildProcess.freePorts(1)));
        RealDeployment.inTemporaryDirectory(directory -> {
            Path archive = directory.resolve("archive");
            Path data = directory.resolve("data");
            ToolRun.succeeds("backup", "--uri", "mongodb://" + cluster.router(), "--to", archive);
            List<Object> restore = new ArrayList<>(List.of("restore", "--from", archive, "--to", data));
            ports.forEach((name, port) -> restore.addAll(List.of("--host", name + "=127.0.0.1:" + port)));
            ToolRun.succeeds(restore.toArray());
            try (RealDeployment restored = new RealDeployment(data)) {
                ports.forEach(restored::add);
                restored.startRouters();
                try (Cluster copy = new Cluster(restored, cluster.setup(), cluster.transcript())) {
                    new Readers(copy, turn.model()).check(turn.random());
                }
            }
        });
    }
}
