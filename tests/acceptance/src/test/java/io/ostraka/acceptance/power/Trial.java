package io.ostraka.acceptance.power;

import static io.ostraka.acceptance.support.Templates.format;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Admin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;

/** The rounds of one seed, on a new deployment. Even seeds use ext4, and odd seeds XFS. */
final class Trial {
    private static final List<String> SHARDED_NAMESPACES = List.of(SizedInserts.NAMESPACE, "d.accounts");

    private final Topology topology;
    private final long seed;
    private final SizedInserts inserts;
    private final List<Workload> workloads = new ArrayList<>();
    private final List<String> history = new ArrayList<>();
    private final long started = System.nanoTime();
    private int cuts;

    Trial(Topology topology, long seed) {
        this.topology = topology;
        this.seed = seed;
        inserts = new SizedInserts(seed);
        workloads.add(inserts);
        workloads.add(new Paced(new Bank(seed), Duration.ofMillis(300)));
        if (topology == Topology.SHARDED) {
            workloads.add(new Paced(new Migrations(SHARDED_NAMESPACES, seed), Duration.ofMillis(100)));
        }
    }

    FileSystem fileSystem() {
        return seed % 2 == 0 ? FileSystem.EXT4 : FileSystem.XFS;
    }

    int cuts() {
        return cuts;
    }

    /**
     * Runs rounds and the final checks. A failure includes the history, and leaves the members' logs in {@code target}.
     *
     * @param continues decides from the number of cuts so far whether another round follows
     */
    void run(Path directory, IntPredicate continues) throws IOException {
        try (Deployment deployment = new Deployment(topology)) {
            try {
                deployment.start(directory, fileSystem(), this::record);
                runWorkloads(deployment, continues);
                deployment.awaitEqualData();
                record("all members have equal data");
            } catch (AssertionError | RuntimeException e) {
                String message = format(
                        "%s failed after %d cuts: %s\nTo draw the same rounds: --seed %d -Dpower.%s=%d. Logs: %s\n%s",
                        this,
                        cuts,
                        e.getMessage(),
                        seed,
                        topology == Topology.SHARDED ? "shardedCuts" : "cuts",
                        cuts + 1,
                        logDirectory(),
                        String.join("\n", history));
                deployment.saveLogs(logDirectory());
                throw new AssertionError(message, e);
            }
        }
    }

    private Path logDirectory() {
        return Path.of("target", "power", topology.name() + "-" + seed);
    }

    private void runWorkloads(Deployment deployment, IntPredicate continues) {
        try (MongoClient client = deployment.connect()) {
            if (topology == Topology.SHARDED) {
                for (String namespace : SHARDED_NAMESPACES) {
                    new Admin(client)
                            .run(format(
                                    "{shardCollection: '%s', key: {_id: 'hashed'}, numInitialChunks: 8}", namespace));
                }
            }
            RoundRunner runner = new RoundRunner(deployment, client, inserts, this::record);
            UnderFaults.run(
                    deployment::connect,
                    workloads,
                    () -> {
                        try {
                            runRounds(runner, continues);
                            deployment.await(
                                    "progress of all workloads",
                                    () -> workloads.stream().allMatch(Workload::isEnough));
                        } finally {
                            // The clients cannot finish while a disk stalls.
                            deployment.hosts().forEach(host -> host.disk().resume());
                        }
                    },
                    "at the end of " + this);
        }
    }

    private void runRounds(RoundRunner runner, IntPredicate continues) {
        SplittableRandom random = new SplittableRandom(seed);
        do {
            Round round = Round.draw(random, topology);
            record("round " + (cuts + 1) + ": " + round);
            List<Host> cut = runner.cut(round);
            cuts++;
            runner.restart(round, cut);
            record(String.join("; ", workloads.stream().map(Workload::summary).toList()));
        } while (continues.test(cuts));
    }

    /** Also updates the history's file, which shows the progress of a long run. */
    private void record(String event) {
        history.add(format("%6.1f s  %s", (System.nanoTime() - started) / 1e9, event));
        try {
            Files.write(Files.createDirectories(logDirectory()).resolve("history.txt"), history);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String toString() {
        return "seed " + seed + " (" + topology + ", " + fileSystem() + ")";
    }
}
