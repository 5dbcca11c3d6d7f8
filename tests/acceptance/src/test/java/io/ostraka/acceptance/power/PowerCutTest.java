package io.ostraka.acceptance.power;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power of real members after random stalls and failed writes. No acknowledged write may be lost, every member
 * must start with its own data, and all must end with equal data. After a failure, the test continues with the next
 * seed, so that one fault does not hide another.
 *
 * <p>The properties {@code power.cuts} and {@code power.shardedCuts} set the number of cuts of a replica set and of a
 * sharded cluster. Without them, the test runs for {@code power.minutes}, ten by default. {@code --seed} sets the
 * first seed. A seed fixes the faults, but not the timing of the members.
 */
@Tag("long")
class PowerCutTest {
    /** A new deployment keeps the logs short, and with them each restart. */
    private static final int MAX_CUTS_PER_SEED = 15;

    private static final int MAX_FAILURES = 10;

    @TempDir
    Path directory;

    private final Map<String, Integer> cutCounts = new TreeMap<>();
    private final List<AssertionError> failures = new ArrayList<>();
    private long seed = Seeds.fresh();

    @Test
    void acknowledgedWritesSurviveRandomPowerCuts() throws IOException {
        int cuts = Integer.getInteger("power.cuts", 0);
        int shardedCuts = Integer.getInteger("power.shardedCuts", 0);
        if (cuts + shardedCuts > 0) {
            run(Topology.REPLICA_SET, cuts, Duration.ofDays(365));
            run(Topology.SHARDED, shardedCuts, Duration.ofDays(365));
        } else {
            Duration tenth =
                    Duration.ofMinutes(Integer.getInteger("power.minutes", 10)).dividedBy(10);
            run(Topology.REPLICA_SET, Integer.MAX_VALUE, tenth.multipliedBy(6));
            run(Topology.SHARDED, Integer.MAX_VALUE, tenth.multipliedBy(4));
        }
        System.out.println("Power cuts: " + cutCounts + "; failed seeds: " + failures.size());
        assertAll(failures.stream().<Executable>map(failure -> () -> {
            throw failure;
        }));
    }

    /** Runs seeds until a limit is reached. A fresh seed gets at most half of each, so that both file systems run. */
    private void run(Topology topology, int cuts, Duration duration) throws IOException {
        int shares = Seeds.given().isEmpty() ? 2 : 1;
        long end = System.nanoTime() + duration.toNanos();
        int remaining = cuts;
        while (remaining > 0 && System.nanoTime() - end < 0 && failures.size() < MAX_FAILURES) {
            long started = System.nanoTime();
            long seedNanos = Math.min(duration.toNanos() / shares, end - started);
            int seedCuts = Math.min(MAX_CUTS_PER_SEED, Math.min(remaining, Math.ceilDiv(cuts, shares)));
            Trial trial = new Trial(topology, seed);
            try {
                trial.run(
                        directory.resolve(Long.toString(seed)),
                        done -> done < seedCuts && System.nanoTime() - started < seedNanos);
            } catch (AssertionError e) {
                System.out.println(e.getMessage());
                Seeds.failed(seed);
                failures.add(e);
            }
            long seconds = Duration.ofNanos(System.nanoTime() - started).toSeconds();
            System.out.println(trial.cuts() + " cuts in " + seconds + " s with " + trial);
            cutCounts.merge(topology + " on " + trial.fileSystem(), trial.cuts(), Integer::sum);
            remaining -= trial.cuts();
            seed++;
        }
    }
}
