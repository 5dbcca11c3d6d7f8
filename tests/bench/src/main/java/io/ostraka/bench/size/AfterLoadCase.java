package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.Server;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Measures finds in the minute after a load of four times the cache, without the page cache. It then loads beside busy clients. */
@NullMarked
final class AfterLoadCase {
    private static final int EVENTS = 2_000_000;
    private static final int LATER_EVENTS = 400_000;
    private static final int LIGHT_PER_SECOND = 150;

    private AfterLoadCase() {}

    static void run(Path mongodb) throws IOException {
        for (Installation side : SizeBench.sides(mongodb)) {
            SizeBench.deleteData();
            try (Server server = SizeBench.member(side, 0, "0.5")) {
                server.initiate();
                MongoCollection<BsonDocument> events = server.collection("events");
                Events.createIndexes(events);
                SizeBench.print("%s loads %s", side.name(), load(server, 0, EVENTS));
                try (PageCacheEvictor _ = new PageCacheEvictor(server)) {
                    for (int half = 0; half < 2; half++) {
                        long before = server.deviceReadBytes();
                        Clients.Result finds =
                                Clients.run(4, 20, half, random -> Events.find(events, random.nextLong(EVENTS)));
                        SizeBench.print(
                                "  Finds in seconds %d to %d: %.2f ms each, p99 %.1f ms, %.0f KB read",
                                20 * half,
                                20 * half + 20,
                                4_000 / finds.perSecond(),
                                finds.p99Millis(),
                                (server.deviceReadBytes() - before) / 1024.0 / 20 / finds.perSecond());
                    }
                    SizeBench.print("  A light load of finds and updates: p99 %.1f ms", lightLoad(events));
                }
                SizeBench.print("  Beside clients that saturate the cores, it loads %s", loadBesideReads(server));
            }
        }
    }

    private static double lightLoad(MongoCollection<BsonDocument> events) {
        SplittableRandom random = new SplittableRandom(1);
        double[] millis = new double[20 * LIGHT_PER_SECOND];
        for (int i = 0; i < millis.length; i++) {
            long start = System.nanoTime();
            if (i % 3 == 0) {
                Events.update(events, random.nextLong(EVENTS));
            } else {
                Events.find(events, random.nextLong(EVENTS));
            }
            millis[i] = 1_000 * SizeBench.secondsSince(start);
            SizeBench.pause(1_000 / LIGHT_PER_SECOND);
        }
        Arrays.sort(millis);
        return millis[millis.length * 99 / 100];
    }

    private static String loadBesideReads(Server server) {
        CompletableFuture<String> load = CompletableFuture.supplyAsync(
                () -> load(server, EVENTS, EVENTS + LATER_EVENTS), Thread.ofPlatform()::start);
        while (!load.isDone()) {
            var _ = Clients.run(8, 1, 0, random -> Events.find(server.collection("events"), random.nextLong(10_000)));
        }
        return load.join();
    }

    private static String load(Server server, long from, long to) {
        long start = System.nanoTime();
        CompletableFuture<?> load = CompletableFuture.runAsync(
                () -> Events.load(server.collection("events"), from, to), Thread.ofPlatform()::start);
        long peak = 0;
        for (; !load.isDone(); SizeBench.pause(250)) {
            peak = Math.max(peak, bytes(server.directory.toFile()));
        }
        load.join();
        return String.format(
                Locale.ROOT,
                "%.0f documents a second, with a peak of %d MB on disk",
                (to - from) / SizeBench.secondsSince(start),
                peak >> 20);
    }

    /** A file that a compaction has just deleted has the length 0. */
    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(AfterLoadCase::bytes).sum();
    }
}
