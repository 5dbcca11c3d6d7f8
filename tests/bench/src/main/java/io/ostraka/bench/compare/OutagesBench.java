package io.ostraka.bench.compare;

import com.mongodb.client.MongoClient;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Runs the {@link Outages} on this build and on another server, one after the other. */
@NullMarked
public final class OutagesBench {
    private static final String MEMORY = "4g";

    private OutagesBench() {}

    /** Takes MongoDB's program directory, another release's launcher or {@code none}, and then seeds. Seed 0 has fixed sizes. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("Name the directory that contains MongoDB's mongod and mongos, or none");
        }
        List<Long> seeds = arguments.size() == 1
                ? List.of(0L)
                : arguments.stream().skip(1).map(Long::valueOf).toList();
        measure("This build", Installation.THIS_BUILD.withMemory(MEMORY), seeds);
        if (!arguments.getFirst().equals("none")) {
            measure(
                    "The other server",
                    Installation.at(Path.of(arguments.getFirst())).withMemory(MEMORY),
                    seeds);
        }
    }

    private static void measure(String side, Installation installation, List<Long> seeds) throws IOException {
        try (ProcessCluster cluster = new ProcessCluster(installation)) {
            MongoClient router = cluster.start(List.of(3, 1), "--wiredTigerCacheSizeGB", "1");
            MongoClient crowd = cluster.connect(cluster.routerUri("maxPoolSize=0&maxConnecting=50&retryReads=false"));
            MongoClient member = cluster.members().get(2).client();
            Object term = ProcessCluster.admin(member, "{replSetGetStatus: 1}").get("term");
            for (long seed : seeds) {
                Outages.Sizes sizes = Outages.Sizes.of(seed);
                System.out.println(side + ", " + sizes);
                new Outages(router, crowd, cluster.members().getLast().client(), sizes).run();
            }
            System.out.println("Election term before and after: " + term + ", "
                    + ProcessCluster.admin(member, "{replSetGetStatus: 1}").get("term"));
        }
    }
}
