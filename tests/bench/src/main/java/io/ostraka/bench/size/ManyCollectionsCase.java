package io.ostraka.bench.size;

import com.mongodb.client.model.IndexModel;
import com.mongodb.client.model.Indexes;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Measures inserts beside catalog changes, and the idle CPU time, with 10,000 collections of three indexes. */
@NullMarked
final class ManyCollectionsCase {
    private static final int COLLECTIONS = 10_000;
    private static final int THREADS = 4;
    private static final int SECONDS = 4;

    private ManyCollectionsCase() {}

    static void run() throws IOException {
        try (Server server = SizeBench.ostraka(0)) {
            server.initiate();
            Clients.inParallel(THREADS, thread -> {
                for (int number = thread; number < COLLECTIONS; number += THREADS) {
                    server.collection("c" + number)
                            .createIndexes(List.of(
                                    new IndexModel(Indexes.ascending("user")),
                                    new IndexModel(Indexes.ascending("at"))));
                }
            });
            AtomicLong next = new AtomicLong();
            Consumer<SplittableRandom> insert = random -> server.collection("c" + random.nextInt(COLLECTIONS))
                    .insertOne(Events.event(next.incrementAndGet()));
            var _ = Clients.run(THREADS, 10, -1, insert);
            double[] alone = new double[3];
            double[] beside = new double[alone.length];
            for (int round = 0; round < alone.length; round++) {
                alone[round] = Clients.run(THREADS, SECONDS, round, insert).perSecond();
                var creating = CompletableFuture.runAsync(() -> {
                    for (int second = 0; second < SECONDS; second++) {
                        server.client.getDatabase("bench").createCollection("new" + next.incrementAndGet());
                        SizeBench.pause(1_000);
                    }
                });
                beside[round] = Clients.run(THREADS, SECONDS, round, insert).perSecond();
                creating.join();
            }
            SizeBench.print(
                    "Inserts per second: %.0f with a create each second, %.0f without, ratio %.2f",
                    SizeBench.median(beside),
                    SizeBench.median(alone),
                    SizeBench.median(beside) / SizeBench.median(alone));
            SizeBench.pause(10_000);
            long before = server.cpuMillis();
            SizeBench.pause(60_000);
            SizeBench.print("Idle for a minute: %.1f%% of a core", (server.cpuMillis() - before) / 600.0);
        }
    }
}
