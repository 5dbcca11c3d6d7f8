package io.ostraka.bench.compare;

import com.mongodb.client.MongoClient;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.ThreeHosts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Runs the {@link Outages} on this build and on another server, one after the other. */
@NullMarked
public final class OutagesBench {
    private static final String MEMORY = "4g";
    private static final String CROWD = "maxPoolSize=0&maxConnecting=50&retryReads=false";

    private OutagesBench() {}

    /** Takes MongoDB's program directory, another release's launcher or {@code none}, then {@code hosts} for that layout, and seeds. Seed 0 has fixed sizes. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("Name the directory that contains MongoDB's mongod and mongos, or none");
        }
        boolean hosts = arguments.size() > 1 && arguments.get(1).equals("hosts");
        List<Long> given =
                arguments.stream().skip(hosts ? 2 : 1).map(Long::valueOf).toList();
        List<Long> seeds = given.isEmpty() ? List.of(0L) : given;
        measure("This build", Installation.THIS_BUILD.withMemory(MEMORY), hosts, seeds);
        if (!arguments.getFirst().equals("none")) {
            measure(
                    "The other server",
                    Installation.at(Path.of(arguments.getFirst())).withMemory(MEMORY),
                    hosts,
                    seeds);
        }
    }

    private static void measure(String side, Installation installation, boolean hosts, List<Long> seeds)
            throws IOException {
        if (hosts) {
            try (ThreeHosts cluster = new ThreeHosts(installation)) {
                measure(
                        side,
                        seeds,
                        cluster.client(),
                        cluster.connect(CROWD),
                        cluster.primary("shard0"),
                        cluster.primary("shard1"));
            }
        } else {
            try (ProcessCluster cluster = new ProcessCluster(installation)) {
                MongoClient router = cluster.start(List.of(3, 1), "--wiredTigerCacheSizeGB", "1");
                measure(
                        side,
                        seeds,
                        router,
                        cluster.connect(cluster.routerUri(CROWD)),
                        cluster.members().get(2).client(),
                        cluster.members().getLast().client());
            }
        }
    }

    private static void measure(
            String side,
            List<Long> seeds,
            MongoClient router,
            MongoClient crowd,
            MongoClient member,
            MongoClient otherShard) {
        Object term = ProcessCluster.admin(member, "{replSetGetStatus: 1}").get("term");
        for (long seed : seeds) {
            Outages.Sizes sizes = Outages.Sizes.of(seed);
            System.out.println(side + ", " + sizes);
            new Outages(router, crowd, otherShard, sizes).run();
        }
        System.out.println("Election term before and after: " + term + ", "
                + ProcessCluster.admin(member, "{replSetGetStatus: 1}").get("term"));
    }
}
