package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.StoreProbe;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.NullMarked;

/**
 * The program that {@link AgingTest} starts. It repeats an {@link AgingDay} and measures everything that could grow. It keeps no
 * result in its heap, but writes lines of tab-separated fields: the day, a quantity and its value, or the day, {@code range}, a
 * replica set, a column family and the bounds of a range deletion.
 */
@NullMarked
public final class AgingRun {
    static final String RANGE = "range";
    static final int OPLOG_BYTES = 256 << 10;

    private final World world;
    private final Path directory;
    private final PrintStream out;
    private final long[] skippedBefore = new long[AgingDay.SHARDS + 1];

    private int day;

    private AgingRun(World world, Path directory, PrintStream out) {
        this.world = world;
        this.directory = directory;
        this.out = out;
    }

    /** Takes the output file, the seed, and the limits of the run in days and in seconds. */
    public static void main(String[] arguments) throws IOException {
        long seed = Long.parseLong(arguments[1]);
        Scheduler scheduler = new Scheduler(seed);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder();
                PrintStream out = new PrintStream(
                        new BufferedOutputStream(Files.newOutputStream(Path.of(arguments[0]))),
                        false,
                        StandardCharsets.UTF_8)) {
            scheduler.run(() -> {
                try (World world = new World(
                        scheduler,
                        new Random(seed),
                        new LossyNetwork(scheduler, seed, 0, 0),
                        folder.path(),
                        resources,
                        Mutant.NONE,
                        AgingDay.SHARDS,
                        MemberProcess.Kind.SHARD,
                        Balancer.Limits.DEFAULT,
                        OplogTruncator.Limits.of(OPLOG_BYTES, 0))) {
                    new AgingRun(world, folder.path(), out)
                            .run(Integer.parseInt(arguments[2]), Duration.ofSeconds(Long.parseLong(arguments[3])));
                }
            });
        }
    }

    private void run(int days, Duration limit) {
        AgingDay.prepare(world);
        for (int i = 0; i <= AgingDay.SHARDS; i++) {
            Member member = world.member(i).member();

            StoreProbe.observeRangeDeletions(
                    member.engine(),
                    range -> out.println(
                            day + "\t" + RANGE + "\t" + member.settings().setName() + "\t" + String.join("\t", range)));
        }
        long start = System.nanoTime();
        double done = 0;
        while (done < 1) {
            day++;
            // Elections show what outlives a term, and their absence what accumulates within one.
            new AgingDay(world, day).run(done < 0.4, this::measureSkips);
            for (int i = 0; i <= AgingDay.SHARDS; i++) {
                measure(i);
            }
            measureHeap();
            done = Math.max((double) day / days, (double) (System.nanoTime() - start) / limit.toNanos());
        }
    }

    private void measureSkips(String step) {
        for (int i = 0; i <= AgingDay.SHARDS; i++) {
            Member member = world.member(i).member();
            long skipped = StoreProbe.skippedKeys(member.engine());

            print("keys skipped during " + step + " on " + member.settings().setName(), skipped - skippedBefore[i]);
            skippedBefore[i] = skipped;
        }
    }

    private void measure(int index) {
        Member member = world.member(index).member();
        String name = member.settings().setName();
        Engine engine = member.engine();

        print("open snapshots on " + name, engine.openViews());
        try (Stream<Path> files = Files.walk(directory.resolve(name))) {
            files.collect(Collectors.groupingBy(
                            file -> directory
                                    .relativize(file)
                                    .toString()
                                    .replaceAll("(?<=/.{0,99})[0-9][0-9a-f-]*|(?<=_)[0-9a-z]+", "N"),
                            Collectors.counting()))
                    .forEach((pattern, count) -> print("files " + pattern, count));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try (Snapshot snapshot = member.snapshot()) {
            Map<String, Long> bytes = new TreeMap<>();
            for (Family family : Family.values()) {
                StoreProbe.scan(
                        snapshot.store(),
                        family,
                        (key, size) -> bytes.merge(owner(snapshot.catalog(), family, key), size, Long::sum));
            }
            bytes.forEach((owner, size) -> print("bytes of " + owner + " on " + name, size));
        }
        skippedBefore[index] = StoreProbe.skippedKeys(engine);
    }

    /** Names the collection that a key belongs to, or else its column family and, for metadata, its kind. */
    private static String owner(Catalog catalog, Family family, byte[] key) {
        return switch (family) {
            case RECORDS, INDEX ->
                catalog.byIdent(Keys.getInt(key, 0))
                        .or(() -> catalog.byIndex(Keys.getInt(key, 0)))
                        .map(entry -> entry.namespace().toString())
                        .orElse("dropped " + family);
            case META -> "META " + (char) key[0];
            case OPLOG, UNDO -> family.name();
        };
    }

    private void measureHeap() {
        try {
            Object histogram = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[0]},
                            new String[] {String[].class.getName()});
            Pattern.compile("(?m)^ *\\d+: +(\\d+) +(\\d+) +(\\S+)")
                    .matcher(histogram.toString())
                    .results()
                    // The collector fills gaps with these, which are no objects of the program.
                    .filter(row -> !row.group(3).contains("jdk.internal.vm.Filler"))
                    .forEach(row -> {
                        print("objects of " + row.group(3), Long.parseLong(row.group(1)));
                        if (row.group(3).startsWith("[")) {
                            print("bytes of " + row.group(3) + " in the heap", Long.parseLong(row.group(2)));
                        }
                    });
        } catch (JMException e) {
            throw new IllegalStateException(e);
        }
    }

    private void print(String quantity, long value) {
        out.println(day + "\t" + quantity + "\t" + value);
    }
}
