package io.ostraka.bench.compare;

import com.mongodb.MongoException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Sends a request at half of the measured capacity, and for three seconds at five times that rate. Each has four retries. */
@NullMarked
final class RetryStorm {
    private static final int RETRIES = 4;
    private static final int CAPACITY_SECONDS = 3;

    private record Phase(String name, int seconds, double load) {}

    private static final List<Phase> PHASES = List.of(
            new Phase("before a burst", 3, 0.5),
            new Phase("during it", 3, 2.5),
            new Phase("in the next 10 s", 10, 0.5),
            new Phase("in the 5 s after those", 5, 0.5));

    private RetryStorm() {}

    /** Prints the share of each phase's requests that succeed. */
    static void run(Runnable request) {
        double capacity = capacity(request);
        Map<Phase, List<CompletableFuture<Boolean>>> outcomes = new LinkedHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            long due = System.nanoTime();
            for (Phase phase : PHASES) {
                List<CompletableFuture<Boolean>> started = new ArrayList<>();
                outcomes.put(phase, started);
                for (int i = 0; i < phase.seconds() * phase.load() * capacity; i++) {
                    due += (long) (1e9 / phase.load() / capacity);
                    LockSupport.parkNanos(due - System.nanoTime());
                    started.add(CompletableFuture.supplyAsync(
                            () -> IntStream.rangeClosed(0, RETRIES).anyMatch(_ -> succeeds(request)), threads));
                }
            }
        }
        System.out.printf(Locale.ROOT, "  Successful scans, with a capacity of %.0f a second:", capacity);
        outcomes.forEach((phase, started) -> System.out.printf(
                Locale.ROOT,
                " %d%% %s;",
                100 * started.stream().filter(CompletableFuture::join).count() / started.size(),
                phase.name()));
        System.out.println();
    }

    private static double capacity(Runnable request) {
        AtomicInteger finished = new AtomicInteger();
        long start = System.nanoTime();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
                threads.execute(() -> {
                    while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(CAPACITY_SECONDS)) {
                        finished.addAndGet(succeeds(request) ? 1 : 0);
                    }
                });
            }
        }
        return finished.get() * 1e9 / (System.nanoTime() - start);
    }

    private static boolean succeeds(Runnable request) {
        try {
            request.run();
            return true;
        } catch (MongoException _) {
            return false;
        }
    }
}
