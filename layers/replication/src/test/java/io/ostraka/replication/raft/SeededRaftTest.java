package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks Raft's safety properties in real groups, under faults of disks, power, processes and the network. The long test
 * takes these properties:
 *
 * <ul>
 *   <li>{@code raft.minutes}: how long it starts new runs.
 *   <li>{@code raft.concurrency}: how many runs are in progress at once.
 *   <li>{@code raft.failures}: after how many failed runs it stops.
 *   <li>{@code raft.verbose}: also prints the histories of runs that pass.
 * </ul>
 */
class SeededRaftTest {
    private static final int SHORT_STEPS = 25;
    private static final int LONG_STEPS = 60;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path temporary;

    private final RunHistory totals = new RunHistory();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    @Test
    void fixedSeedsKeepRaftSafe() throws Exception {
        runAll(Seeds.given().map(List::of).orElse(List.of(1L, 2L, 3L)).stream()
                .<Callable<RunHistory>>map(seed -> () -> run(seed, SHORT_STEPS))
                .toList());
    }

    @Test
    @Tag("long")
    void freshSeedsKeepRaftSafe() throws Exception {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("raft.minutes", 3));
        int maxFailures = Integer.getInteger("raft.failures", 1);
        SecureRandom seeds = new SecureRandom();
        runAll(Collections.nCopies(Integer.getInteger("raft.concurrency", 3), () -> {
            do {
                var _ = run(Seeds.fixed(seeds.nextLong(Long.MAX_VALUE)), LONG_STEPS);
            } while (end - System.nanoTime() > 0 && failures.size() < maxFailures);
            return totals;
        }));
    }

    private void runAll(List<Callable<RunHistory>> tasks) throws Exception {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<RunHistory> task : threads.invokeAll(tasks)) {
                task.get();
            }
        }
        System.out.println("Seeded Raft groups: " + totals.summary() + ", " + failures.size() + " failures");
        assertThat(failures)
                .as("failed runs, whose histories are printed above")
                .isEmpty();
    }

    private RunHistory run(long seed, int steps) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(temporary, seed + "-");
        RunHistory history = SeededRun.run(seed, steps, directory);
        history.addCountsTo(totals);
        if (history.violation().isEmpty()) {
            if (Boolean.getBoolean("raft.verbose")) {
                System.out.println("Seed " + seed + " has passed\n" + history);
            }
            Directories.delete(directory);
            return history;
        }
        Seeds.failed(seed);
        AssertionError violation = history.violation().get();
        String failure = "Seed " + seed + ": " + violation.getMessage();
        synchronized (failures) {
            failures.add(failure);
            System.out.println(failure + "\n" + history + "\nFiles: " + directory + "\nSo far: " + totals.summary());
            violation.printStackTrace(System.out);
        }
        return history;
    }
}
