package io.ostraka.bench.size;

import com.google.errorprone.annotations.FormatMethod;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.Server;
import io.ostraka.core.check.Check;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** {@code ostraka bench size}: data beyond the cache, data movement and failover. */
@NullMarked
public final class SizeBench {
    static final Path ROOT = Path.of("target", "size").toAbsolutePath();
    private static final List<String> CASES = List.of("uncached", "apply", "stepdown", "cold-stepdown", "after-load");
    private static final List<String> MOVE_CASES = List.of("add", "tenants", "spread");

    /** Gives each process the smallest supported heap, 512 MB. */
    static final Installation SMALLEST = Installation.THIS_BUILD.withMemory("1280m");

    private SizeBench() {}

    /** Takes MongoDB's program directory, the cases to run, and any {@link MoveSettings}. */
    public static void run(List<String> arguments) throws IOException {
        List<String> named =
                arguments.stream().skip(1).filter(word -> !word.contains("=")).toList();
        List<String> options =
                arguments.stream().skip(1).filter(word -> word.contains("=")).toList();
        List<String> cases = named.isEmpty() ? CASES : named;
        if (arguments.isEmpty()
                || !Files.isExecutable(Path.of(arguments.getFirst(), "mongod"))
                || !cases.stream()
                        .allMatch(name -> MOVE_CASES.contains(name) || (CASES.contains(name) && options.isEmpty()))) {
            throw new IllegalArgumentException("Name the directory that contains MongoDB's mongod, then any of " + CASES
                    + ", or of " + MOVE_CASES + " with " + MoveSettings.USAGE);
        }
        MoveSettings settings = MoveSettings.parse(Path.of(arguments.getFirst()), options);
        for (String name : cases) {
            deleteData();
            switch (name) {
                case "uncached" -> UncachedCase.run(Path.of(arguments.getFirst()));
                case "stepdown", "cold-stepdown" -> StepDownCase.run(settings.mongodb(), name.startsWith("cold"));
                case "after-load" -> AfterLoadCase.run(settings.mongodb());
                case "add" -> MoveCases.addShard(settings);
                case "spread" -> SpreadCase.run(settings);
                case "tenants" -> TenantCase.run(settings);
                default -> ApplyCase.run();
            }
        }
    }

    /** Ports are fixed, because a kept directory names its own in the replica set configuration. */
    private static int port(int number) {
        return Integer.getInteger("ostraka.firstPort", 28_600) + number;
    }

    /** Returns this build and MongoDB, or the one that the property {@code ostraka.side} names. */
    static List<Installation> sides(Path mongodb) {
        return Stream.of(Installation.THIS_BUILD.withMemory("2g"), Installation.at(mongodb))
                .filter(side -> side.name().equals(System.getProperty("ostraka.side", side.name())))
                .toList();
    }

    /** Starts a member for a replica set of its own, in a directory that {@link #deleteData} deletes. */
    static Server member(Installation installation, int number, String cacheGigabytes, String... options)
            throws IOException {
        return member(
                installation, ROOT.resolve("data").resolve(Integer.toString(number)), number, cacheGigabytes, options);
    }

    static Server member(
            Installation installation, Path directory, int number, String cacheGigabytes, String... options)
            throws IOException {
        return new Server(
                installation,
                directory,
                port(number),
                Stream.concat(
                                Stream.of(
                                        "--replSet",
                                        "rs",
                                        "--oplogSize",
                                        "990",
                                        "--wiredTigerCacheSizeGB",
                                        cacheGigabytes),
                                Stream.of(options))
                        .toList());
    }

    static void deleteData() throws IOException {
        Directories.delete(ROOT.resolve("data"));
    }

    static void await(BooleanSupplier condition) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            Check.that(secondsSince(start) < 600, "a step of the benchmark ends in ten minutes");
            pause(50);
        }
    }

    static void pause(long millis) {
        Clock.SYSTEM.pause(millis * 1_000_000);
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }

    @FormatMethod
    static void print(String format, Object... arguments) {
        System.out.println(String.format(Locale.ROOT, format, arguments));
    }
}
