package io.ostraka.bench.stream;

import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Elapsed time and the CPU time of a cluster's roles, in milliseconds. Linux only.
 *
 * @param compiler the part of the roles' time that their JIT compilers used
 */
@NullMarked
record ServerCpu(double elapsed, double config, double router, double shards, double compiler) {
    static ServerCpu read(ProcessCluster cluster) throws IOException {
        double compiler = 0;
        for (Server server : cluster.servers()) {
            compiler += server.threadMillis().entrySet().stream()
                    .filter(thread -> thread.getKey().contains(" CompilerThre"))
                    .mapToLong(Map.Entry::getValue)
                    .sum();
        }
        return new ServerCpu(
                System.nanoTime() / 1e6,
                (double) cluster.configServer().cpuMillis(),
                (double) cluster.router().cpuMillis(),
                (double) cluster.members().stream().mapToLong(Server::cpuMillis).sum(),
                compiler);
    }

    double total() {
        return config + router + shards;
    }

    ServerCpu minus(ServerCpu other) {
        return new ServerCpu(
                elapsed - other.elapsed,
                config - other.config,
                router - other.router,
                shards - other.shards,
                compiler - other.compiler);
    }

    ServerCpu times(double factor) {
        return new ServerCpu(elapsed * factor, config * factor, router * factor, shards * factor, compiler * factor);
    }
}
