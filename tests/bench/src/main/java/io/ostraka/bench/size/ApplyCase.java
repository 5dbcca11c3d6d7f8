package io.ostraka.bench.size;

import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Measures the apply thread's share of a bulk insert on three members. */
@NullMarked
final class ApplyCase {
    private static final int WARM_UP_EVENTS = 200_000;
    private static final int EVENTS = 1_000_000;

    private ApplyCase() {}

    static void run() throws IOException {
        // With this much memory, garbage collection does not dominate the CPU time.
        try (ProcessCluster cluster = new ProcessCluster(Installation.THIS_BUILD.withMemory("6g"))) {
            var _ = cluster.startUnsharded(3, "--wiredTigerCacheSizeGB", "0.5");
            Server primary = Server.awaitPrimary(cluster.members());
            Events.createIndexes(primary.collection("events"));
            Events.load(primary.collection("events"), 0, WARM_UP_EVENTS);
            Map<String, Long> before = primary.threadMillis();
            long start = primary.cpuMillis();
            Events.load(primary.collection("events"), WARM_UP_EVENTS, EVENTS);
            primary.awaitIdle();
            Map<String, Long> spent = primary.threadMillis();
            spent.replaceAll((thread, millis) -> millis - before.getOrDefault(thread, 0L));
            long total = primary.cpuMillis() - start - sum(spent, "Compiler");
            long apply = sum(spent, primary.threadId("StateMachineUpdater") + " (");

            SizeBench.print(
                    "The apply thread takes %.1f microseconds per event, %.1f%% of the primary's CPU time without the JIT compiler",
                    apply * 1e3 / (EVENTS - WARM_UP_EVENTS), 100.0 * apply / total);
        }
    }

    private static long sum(Map<String, Long> threads, String name) {
        return threads.entrySet().stream()
                .filter(thread -> thread.getKey().contains(name))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }
}
