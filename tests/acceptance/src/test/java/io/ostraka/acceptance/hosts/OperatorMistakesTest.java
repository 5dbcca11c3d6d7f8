package io.ostraka.acceptance.hosts;

import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.file.Directories;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Makes random operator mistakes with real hosts under writes. While an intact majority runs, every write that it acknowledged
 * is returned. Otherwise the only copy of a write is kept, and reported. {@code -Dmistakes.seeds} sets the number of seeds.
 */
@Tag("scaled")
class OperatorMistakesTest {
    /** A run mostly waits for elections and copies. */
    private static final int CONCURRENT_RUNS = Integer.getInteger("mistakes.concurrency", 3);

    @TempDir
    Path directory;

    @Test
    void noMistakeTakesAClusterBackInTime() {
        long first = TestSize.seed(1);
        int count = Integer.getInteger("mistakes.seeds", Seeds.given().isPresent() ? 1 : TestSize.of(3, 12, 200));
        List<Failure> failures = new CopyOnWriteArrayList<>();
        try (ExecutorService runs = Executors.newFixedThreadPool(CONCURRENT_RUNS)) {
            for (int i = 0; i < count; i++) {
                long seed = first + i;
                runs.execute(() -> run(seed, failures));
            }
        }
        if (!failures.isEmpty()) {
            Seeds.failed(failures.getFirst().seed());
            throw new AssertionError(
                    failures.size() + " of " + count + " seeds failed, first "
                            + failures.getFirst().seed() + ": "
                            + failures.getFirst().steps(),
                    failures.getFirst().cause());
        }
    }

    private record Failure(long seed, List<String> steps, Throwable cause) {}

    private void run(long seed, List<Failure> failures) {
        Path own = directory.resolve("seed" + seed);
        MistakeRun run = new MistakeRun(seed, own);
        try {
            run.run();
            Directories.delete(own);
            System.out.println("Seed " + seed + " passed: " + run.steps());
        } catch (IOException | RuntimeException | AssertionError e) {
            failures.add(new Failure(seed, run.steps(), e));
            System.out.println("Seed " + seed + " failed: " + run.steps() + "\n" + Throwables.getStackTrace(e));
        }
    }
}
