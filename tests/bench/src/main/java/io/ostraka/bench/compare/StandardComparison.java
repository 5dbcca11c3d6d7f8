package io.ostraka.bench.compare;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/** Compares the throughput of {@link Ycsb} and {@link OrderEntry} from eight threads, in alternating rounds. */
@NullMarked
final class StandardComparison {
    private static final int THREADS = 8;
    private static final int ROUNDS = 5;

    private record Mix(String name, Consumer<RandomGenerator> ours, Consumer<RandomGenerator> theirs) {}

    private final SplittableRandom seeds = new SplittableRandom(1);

    void run(Deployment ours, Deployment theirs, int size, int warmUpSeconds) {
        List<Ycsb> tables = List.of(new Ycsb(ours, size), new Ycsb(theirs, size));
        List<OrderEntry> shops = List.of(new OrderEntry(ours), new OrderEntry(theirs));
        List<Mix> mixes = new ArrayList<>();
        for (char workload = 'A'; workload <= 'F'; workload++) {
            char name = workload;
            mixes.add(new Mix(
                    "YCSB " + name,
                    random -> tables.getFirst().perform(name, random),
                    random -> tables.getLast().perform(name, random)));
        }
        mixes.add(new Mix("TPC-C style", shops.getFirst()::perform, shops.getLast()::perform));
        for (int second = 0; second < warmUpSeconds; second++) {
            var _ = perSecond((second % 2 == 0 ? mixes.getLast() : mixes.get(second / 2 % 6)).ours);
        }
        ours.processes().awaitIdle();

        for (Mix mix : mixes) {
            double[] our = new double[ROUNDS];
            double[] their = new double[ROUNDS];
            for (int round = 0; round < ROUNDS; round++) {
                our[round] = perSecond(mix.ours);
                their[round] = perSecond(mix.theirs);
            }
            Arrays.sort(our);
            Arrays.sort(their);

            System.out.printf(
                    Locale.ROOT,
                    "%-12s %7.0f/s against %7.0f/s %5.2f%n",
                    mix.name,
                    our[ROUNDS / 2],
                    their[ROUNDS / 2],
                    our[ROUNDS / 2] / their[ROUNDS / 2]);
        }
        shops.forEach(OrderEntry::check);
    }

    private double perSecond(Consumer<RandomGenerator> operation) {
        long start = System.nanoTime();
        LongAdder done = new LongAdder();
        seeds.splits(THREADS)
                .map(random -> CompletableFuture.runAsync(
                        () -> {
                            while (System.nanoTime() - start < 1_000_000_000) {
                                operation.accept(random);
                                done.increment();
                            }
                        },
                        Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
        return done.doubleValue() * 1e9 / (System.nanoTime() - start);
    }
}
