package io.ostraka.bench.stream;

import io.ostraka.bench.processes.ProcessCluster;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * Elapsed time and the CPU time of a cluster's roles, in milliseconds. Linux only.
 *
 * @param compiler the part of the roles' time that their JIT compilers used
 */
@NullMarked
record ServerCpu(double elapsed, double config, double router, double shards, double compiler) {
    private static final int TICK_MILLIS = 10;

    /** Reads the counters of a cluster whose shards have one member each. */
    static ServerCpu read(ProcessCluster cluster, int shardCount) throws IOException {
        double compiler = 0;
        for (int i = 0; cluster.runsThisBuild() && i < 2 + shardCount; i++) {
            compiler += compilerMillis(cluster.process(i));
        }
        double shards = 0;
        for (int i = 0; i < shardCount; i++) {
            shards += millis(cluster.process(2 + i));
        }
        return new ServerCpu(
                System.nanoTime() / 1e6, millis(cluster.process(0)), millis(cluster.process(1)), shards, compiler);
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

    private static long millis(ProcessHandle process) {
        return process.info().totalCpuDuration().orElseThrow().toMillis();
    }

    private static long compilerMillis(ProcessHandle process) throws IOException {
        long ticks = 0;
        for (Path task : Directories.list(Path.of("/proc", Long.toString(process.pid()), "task"), ".*")) {
            String stat;
            try {
                stat = Files.readString(task.resolve("stat"));
            } catch (IOException _) {
                continue; // The thread has ended.
            }
            if (stat.contains(" CompilerThre")) {
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
                ticks += Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
            }
        }
        return ticks * TICK_MILLIS;
    }
}
