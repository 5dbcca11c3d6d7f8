package io.ostraka.bench.size;

import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Stands in for terabytes with as many table files, each of a few kilobytes. */
@NullMarked
final class ManyFilesCase {
    private static final int EVENTS_PER_FILE = 8;

    private ManyFilesCase() {}

    static void run() throws IOException {
        measure(1_000, 0);
        SizeBench.deleteData();
        measure(32_000, 60);
    }

    private static void measure(int files, int writeSeconds) throws IOException {
        try (Server loading =
                SizeBench.ostraka(0, "--setParameter", "rocksdbOptions=target_file_size_base=4k;block_size=1k")) {
            loading.initiate();
            // Its keys sort first, so that later writes do not merge the tiny files.
            loading.collection("new").insertOne(new BsonDocument());
            long loaded = 0;
            for (int round = 0; loading.rocksdb("tableFiles") < files; round++) {
                long more = Math.ceilDiv((files - loading.rocksdb("tableFiles")) * EVENTS_PER_FILE, Events.BATCH)
                        * Events.BATCH;
                Events.load(loading.collection("old" + round), loaded, loaded + more);
                loaded += more;
                loading.client
                        .getDatabase("bench")
                        .runCommand(new Document("compact", "old" + round).append("force", true));
                loading.awaitIdle();
            }
        }
        long start = System.nanoTime();
        try (Server primary = SizeBench.ostraka(0)) {
            SizeBench.await(primary::isPrimary);
            SizeBench.print(
                    "%d files: restart in %.1f s", primary.rocksdb("tableFiles"), SizeBench.secondsSince(start));
            try (Server secondary = SizeBench.ostraka(1)) {
                sync(primary, secondary);
                if (writeSeconds > 0) {
                    write(primary, writeSeconds);
                }
            }
        }
    }

    private static void sync(Server primary, Server secondary) {
        secondary.awaitIdle();
        long files = primary.rocksdb("tableFiles");
        long start = System.nanoTime();
        primary.admin("{replSetReconfig: " + primary.configuration(2, secondary) + "}");
        SizeBench.await(() -> secondary.admin("{hello: 1}").getBoolean("secondary", false));
        double seconds = SizeBench.secondsSince(start);
        SizeBench.print("%d files: initial sync in %.1f s, %.2f ms per file", files, seconds, seconds * 1_000 / files);
    }

    private static void write(Server primary, int seconds) {
        AtomicLong next = new AtomicLong();
        Consumer<SplittableRandom> insert =
                _ -> primary.collection("new").insertMany(Events.batch(next.getAndAdd(50), 50));
        var _ = Clients.run(1, 10, 0, insert);
        long before = next.get();
        Clients.Result result = Clients.run(1, seconds, 0, insert);
        SizeBench.print(
                "%d files after inserting %d MB: p99 %.0f ms, slowest write %.0f ms",
                primary.rocksdb("tableFiles"), (next.get() - before) >> 10, result.p99Millis(), result.maxMillis());
    }
}
