package io.ostraka.bench.size;

import com.mongodb.MongoException;
import io.ostraka.bench.cluster.ThreeHosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** One run of {@link HostsBench}: the mix, each kind of request alone, an idle period, and the loss of a host. */
@NullMarked
final class HostsRun {
    private static final int THREADS = 16;
    private static final int WINDOW_SECONDS = 20;
    private static final int AFTER_KILL_SECONDS = 10;

    /** The fixed rate starts this long before the kill. */
    private static final int LEAD_SECONDS = 3;

    /** Twice MongoDB's election timeout. */
    private static final int FAILOVER_SECONDS = 20;

    private static final int RETRY_SECONDS = 120;

    static final List<Integer> CLIENT_COUNTS = List.of(1, 32);

    /** The mix is also reported for the period that ends at this second, and runs with TLS for this long. */
    static final int EARLY_SECONDS = 120;

    private static final int ALONE_SECONDS = 3;
    private static final int IDLE_SECONDS = 10;

    /** One kind of request, sent by a number of clients. */
    record Case(EventRequests.Kind kind, int clients) {}

    /**
     * The first five are operations per second.
     *
     * @param idleMillis the servers' CPU time in an idle second
     * @param pauseMillis the longest wait of a request, from the time at which it was due
     */
    record Result(
            double first,
            double early,
            double last,
            double afterKill,
            Map<Case, Double> alone,
            double idleMillis,
            long megabytes,
            double p99Millis,
            double pauseMillis) {}

    private final ThreeHosts hosts;
    private final EventRequests requests;

    HostsRun(ThreeHosts hosts) {
        this.hosts = hosts;
        requests = new EventRequests(hosts.client());
    }

    /** Returns the length of each reported period of a run. */
    static int window(int seconds) {
        return Math.min(WINDOW_SECONDS, seconds / 2);
    }

    Result measure(int seconds) throws IOException {
        AtomicLongArray before = fullLoad(seconds, 1, () -> {});
        long megabytes = hosts.residentMegabytes();
        Map<Case, Double> alone = eachAlone();
        double idleMillis = idleMillis();
        AtomicLongArray after = fullLoad(AFTER_KILL_SECONDS, 2, hosts::killHost);
        hosts.restartHost();
        int window = window(seconds);
        int early = Math.min(seconds, EARLY_SECONDS);
        double last = mean(before, seconds - window, seconds);
        double[] millis = failover(Math.max(1, last / 2));
        return new Result(
                mean(before, 0, window),
                mean(before, early - window, early),
                last,
                mean(after, 2, AFTER_KILL_SECONDS),
                alone,
                idleMillis,
                megabytes,
                millis[millis.length * 99 / 100],
                millis[millis.length - 1]);
    }

    /** Runs only the mix, and returns the operations per second in its last period. */
    double measureMix(int seconds) {
        return mean(fullLoad(seconds, 1, () -> {}), seconds - window(seconds), seconds);
    }

    private Map<Case, Double> eachAlone() {
        Map<Case, Double> rates = new LinkedHashMap<>();
        for (EventRequests.Kind kind : EventRequests.Kind.values()) {
            // This warms the code of the kinds that the mix lacks, and opens the connections.
            var _ = Clients.run(CLIENT_COUNTS.getLast(), ALONE_SECONDS, 3, random -> requests.send(kind, random));
            for (int clients : CLIENT_COUNTS) {
                Clients.Result result = Clients.run(clients, ALONE_SECONDS, 4, random -> requests.send(kind, random));
                rates.put(new Case(kind, clients), result.perSecond());
            }
        }
        return rates;
    }

    /** The JIT compilers are left out, because they are still finishing the work of the load. */
    private double idleMillis() {
        SizeBench.pause(IDLE_SECONDS * 1_000);
        long before = hosts.processes().requestCpuNanos();
        SizeBench.pause(IDLE_SECONDS * 1_000);
        return (hosts.processes().requestCpuNanos() - before) / 1e6 / IDLE_SECONDS;
    }

    /** Returns the operations that finished in each second after {@code first} has run. */
    private AtomicLongArray fullLoad(int seconds, long seed, Runnable first) {
        AtomicLongArray counts = new AtomicLongArray(seconds + 1);
        first.run();
        long start = System.nanoTime();
        var _ = Clients.run(THREADS, seconds, seed, random -> {
            operateUntilDone(random.nextLong());
            counts.incrementAndGet(Math.min(seconds, (int) SizeBench.secondsSince(start)));
        });
        return counts;
    }

    private static double mean(AtomicLongArray counts, int from, int to) {
        return IntStream.range(from, to).mapToLong(counts::get).average().orElseThrow();
    }

    /** Sends requests on schedule, whether or not earlier ones have finished. Returns the sorted milliseconds of those after the kill. */
    private double[] failover(double perSecond) {
        List<CompletableFuture<Double>> waits = new ArrayList<>();
        long start = System.nanoTime();
        CompletableFuture<?> kill = CompletableFuture.runAsync(
                hosts::killHost, CompletableFuture.delayedExecutor(LEAD_SECONDS, TimeUnit.SECONDS));
        for (long number = 0; number < perSecond * (LEAD_SECONDS + FAILOVER_SECONDS); number++) {
            long seed = number;
            long due = start + (long) (number * 1e9 / perSecond);
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            waits.add(CompletableFuture.supplyAsync(
                    () -> {
                        operateUntilDone(seed);
                        return (System.nanoTime() - due) / 1e6;
                    },
                    Thread::startVirtualThread));
        }
        kill.join();
        return waits.stream()
                .mapToDouble(CompletableFuture::join)
                .skip((long) (perSecond * LEAD_SECONDS))
                .sorted()
                .toArray();
    }

    /** Repeats an operation that fails, as an application would. */
    private void operateUntilDone(long seed) {
        long start = System.nanoTime();
        while (true) {
            try {
                requests.sendMixed(new SplittableRandom(seed));
                return;
            } catch (MongoException e) {
                if (SizeBench.secondsSince(start) > RETRY_SECONDS) {
                    throw e;
                }
                SizeBench.pause(50);
            }
        }
    }
}
