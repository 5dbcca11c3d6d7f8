package io.ostraka.bench.network;

import io.ostraka.bench.processes.ProcessCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Runs {@link DistantCluster} in network namespaces of its own, for Ostraka or for MongoDB. Needs root and iproute2. */
@NullMarked
public final class NetworkBench {
    private static final String NAMESPACES = "ostraka.namespaces";

    private NetworkBench() {}

    public static void run(List<String> arguments) throws IOException {
        if (arguments.size() < 3) {
            throw new IllegalArgumentException(
                    "Give the round trip in ms, the bandwidth in Mbit/s and the loss in percent");
        }
        var link = new EmulatedNetwork.Link(
                Double.parseDouble(arguments.get(0)),
                Double.parseDouble(arguments.get(1)),
                Double.parseDouble(arguments.get(2)));
        String prefix = System.getProperty(NAMESPACES);
        if (prefix == null) {
            runInNamespaces(arguments);
            return;
        }
        EmulatedNetwork network = new EmulatedNetwork(prefix, link);
        try (ProcessCluster processes =
                new ProcessCluster(arguments.stream().skip(3).findFirst().map(Path::of))) {
            new DistantCluster(processes, network, link).run();
        }
    }

    private static void runInNamespaces(List<String> arguments) throws IOException {
        String prefix = "ostraka-" + ProcessHandle.current().pid() + "-";
        List<String> command = new ArrayList<>(
                List.of("ip", "netns", "exec", prefix + 0, System.getProperty("java.home") + "/bin/java"));
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of(
                "-D" + NAMESPACES + "=" + prefix,
                "-cp",
                System.getProperty("java.class.path"),
                "io.ostraka.bench.Main",
                "network"));
        command.addAll(arguments);
        int created = 0;
        try {
            for (; created < EmulatedNetwork.SITES; created++) {
                EmulatedNetwork.run(List.of("ip", "netns", "add", prefix + created));
            }
            EmulatedNetwork.run(command);
        } finally {
            for (int site = 0; site < created; site++) {
                EmulatedNetwork.run(List.of("ip", "netns", "delete", prefix + site));
            }
        }
    }
}
