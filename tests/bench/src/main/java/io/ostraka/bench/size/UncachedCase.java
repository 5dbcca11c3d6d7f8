package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.Server;
import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Compares finds, updates and a scan with MongoDB, on six times as much data as cache and without the page cache. */
@NullMarked
final class UncachedCase {
    private static final int EVENTS = 3_200_000;
    private static final int THREADS = 8;
    private static final int ROUNDS = 5;
    private static final int WARM_UP_SECONDS = 40;

    private UncachedCase() {}

    static void run(Path mongodb) throws IOException {
        Installation mongod = Installation.at(mongodb);
        Path kept = loadMongodb(mongod);
        try (Server loading = SizeBench.member(SizeBench.SMALLEST, 0, "0.5")) {
            load(loading);
        }
        try (Server ours = SizeBench.member(SizeBench.SMALLEST, 0, "0.5");
                Server theirs = SizeBench.member(mongod, kept, 3, "0.5");
                PageCacheEvictor _ = new PageCacheEvictor(ours, theirs)) {
            SizeBench.await(() -> ours.isPrimary() && theirs.isPrimary());
            List<Server> both = List.of(ours, theirs);
            SizeBench.print(
                    "Ostraka, then MongoDB %s", theirs.admin("{buildInfo: 1}").get("version"));
            compare("Find", both, Events::find);
            compare("Update", both, Events::update);
            compareScans(both);
            SizeBench.print(
                    "Peak resident memory: %d and %d MB", ours.peakResidentMegabytes(), theirs.peakResidentMegabytes());
        }
    }

    /** Loads once for each installation, with a larger cache to save time. */
    private static Path loadMongodb(Installation mongod) throws IOException {
        Path kept = SizeBench.ROOT.resolve(
                "mongodb-" + Integer.toHexString(Objects.hash(mongod, Integer.getInteger("ostraka.firstPort"))));
        if (!Files.exists(kept.resolve("loaded"))) {
            Directories.delete(kept);
            try (Server server = SizeBench.member(mongod, kept, 3, "4")) {
                load(server);
            }
            Files.createFile(kept.resolve("loaded"));
        }
        return kept;
    }

    private static void load(Server server) {
        server.initiate();
        Events.createIndexes(server.collection("events"));
        long start = System.nanoTime();
        Events.load(server.collection("events"), 0, EVENTS);
        SizeBench.print("Loaded %s in %.0f s", server.directory, SizeBench.secondsSince(start));
        server.awaitIdle();
    }

    private static void compare(
            String name, List<Server> both, ObjLongConsumer<MongoCollection<BsonDocument>> operation)
            throws IOException {
        double[][] rates = new double[2][ROUNDS];
        double[][] p99 = new double[2][ROUNDS];
        double[][] read = new double[2][ROUNDS];
        for (int round = -1; round < ROUNDS; round++) {
            for (int side = 0; side < 2; side++) {
                Server server = both.get(side);
                MongoCollection<BsonDocument> events = server.collection("events");
                int seconds = round < 0 ? WARM_UP_SECONDS : 4;
                long before = server.deviceReadBytes();
                Clients.Result result = Clients.run(
                        THREADS,
                        seconds,
                        Objects.hash(name, round),
                        random -> operation.accept(events, random.nextLong(EVENTS)));
                if (round >= 0) {
                    rates[side][round] = result.perSecond();
                    p99[side][round] = result.p99Millis();
                    read[side][round] = (server.deviceReadBytes() - before) / 1024.0 / seconds / result.perSecond();
                }
            }
        }
        report(name + ", per second", rates, false);
        report(name + ", p99 in ms", p99, true);
        report(name + ", KB read from the device", read, true);
    }

    private static void compareScans(List<Server> both) {
        double[][] seconds = new double[2][3];
        for (int round = 0; round < seconds[0].length; round++) {
            long[] counts = new long[2];
            for (int side = 0; side < 2; side++) {
                long start = System.nanoTime();
                counts[side] = both.get(side).collection("events").countDocuments(Filters.eq("status", round));
                seconds[side][round] = SizeBench.secondsSince(start);
            }
            Check.that(counts[0] == counts[1], "both scans find the same");
        }
        report("Full scan, s", seconds, true);
    }

    private static void report(String name, double[][] rounds, boolean lessIsBetter) {
        double ours = SizeBench.median(rounds[0]);
        double theirs = SizeBench.median(rounds[1]);
        SizeBench.print(
                "%s: %.1f and %.1f, ratio %.2f", name, ours, theirs, lessIsBetter ? theirs / ours : ours / theirs);
    }
}
