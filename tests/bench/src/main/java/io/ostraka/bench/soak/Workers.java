package io.ostraka.bench.soak;

import com.mongodb.MongoException;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Client threads that each run an operation five times a second. The driver's errors are counted; any other ends the test. */
@NullMarked
final class Workers implements AutoCloseable {
    private static final long PAUSE_NANOS = 200_000_000;

    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private final List<Long> latencies = new ArrayList<>();
    private final AtomicInteger operations = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();

    /** Whether each worker has had a successful operation since the last check. */
    private final Map<String, Boolean> succeeded = new ConcurrentHashMap<>();

    private volatile boolean stopped;

    void start(String name, Consumer<Random> operation) {
        succeeded.put(name, false);
        Random random = new Random(threads.size());
        threads.add(CompletableFuture.runAsync(
                () -> repeat(name, operation, random), Thread.ofPlatform().daemon()::start));
    }

    private void repeat(String name, Consumer<Random> operation, Random random) {
        while (!stopped) {
            long start = System.nanoTime();
            try {
                operation.accept(random);
                succeeded.put(name, true);
            } catch (MongoException e) {
                failures.incrementAndGet();
                System.out.println("An operation of '" + name + "' failed: " + e.getMessage());
            }
            operations.incrementAndGet();
            synchronized (latencies) {
                latencies.add(System.nanoTime() - start);
            }
            Clock.SYSTEM.pause(PAUSE_NANOS);
        }
    }

    /** Returns the sorted latencies since the last call. */
    List<Long> takeLatencies() {
        synchronized (latencies) {
            List<Long> sorted = latencies.stream().sorted().toList();
            latencies.clear();
            return sorted;
        }
    }

    /** Throws if a client has seen a wrong result. Throws {@link IOException} if one has made no progress since the last check. */
    void check() throws IOException {
        threads.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
        List<String> stalled = succeeded.keySet().stream()
                .filter(name -> !succeeded.replace(name, true, false))
                .toList();
        if (!stalled.isEmpty()) {
            throw new IOException("No operation has succeeded in " + stalled);
        }
    }

    @Override
    public void close() {
        stopped = true;
        threads.forEach(CompletableFuture::join);
        System.out.println(operations + " operations, of which " + failures + " failed");
    }
}
