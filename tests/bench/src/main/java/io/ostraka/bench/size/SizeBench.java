package io.ostraka.bench.size;

import com.google.errorprone.annotations.FormatMethod;
import io.ostraka.bench.report.Figure;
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
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** {@code ostraka bench size}: data beyond the cache, and stand-ins for terabytes and many cores. */
@NullMarked
public final class SizeBench {
    static final Path ROOT = Path.of("target", "size").toAbsolutePath();
    private static final List<String> CASES = List.of(
            "uncached",
            "files",
            "collections",
            "apply",
            "expiry",
            "failover",
            "large",
            "logs",
            "stepdown",
            "cold-stepdown",
            "after-load");
    private static final List<String> MOVE_CASES = List.of("add", "grow", "tenants", "spread");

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
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger("ROOT")).setLevel(ch.qos.logback.classic.Level.OFF);
        for (String name : cases) {
            deleteData();
            switch (name) {
                case "uncached" -> UncachedCase.run(Path.of(arguments.getFirst()));
                case "stepdown", "cold-stepdown" -> StepDownCase.run(settings.mongodb(), name.startsWith("cold"));
                case "after-load" -> AfterLoadCase.run(settings.mongodb());
                case "add" -> MoveCases.addShard(settings);
                case "grow" -> MoveCases.growAndShrink(settings);
                case "spread" -> SpreadCase.run(settings);
                case "tenants" -> TenantCase.run(settings);
                case "large" -> LargeDocumentCase.run(settings.mongodb());
                case "logs" -> LogCase.run(settings.mongodb());
                case "files" -> ManyFilesCase.run();
                case "collections" -> ManyCollectionsCase.run();
                case "apply" -> ReplicationCases.applyShare();
                case "expiry" -> ExpiryCase.run();
                default -> ReplicationCases.failover();
            }
        }
    }

    /** Measures the headline cases on three times as much data as cache. */
    public static List<Figure> headline(Path mongodb) throws IOException {
        return MoveCases.compareAddingShard(MoveSettings.parse(
                mongodb, List.of("megabytes=800", "seconds=40", "warmUp=25", "cleanup=false", "fastLoad=true")));
    }

    static Server emptyMongodb(Path programs) throws IOException {
        Path directory = ROOT.resolve("empty-mongodb");
        Directories.delete(directory);
        return new Server(List.of(programs.resolve("mongod").toString()), directory, port(3));
    }

    /** Ports are fixed, because a kept directory names its own in the replica set configuration. */
    static int port(int number) {
        return Integer.getInteger("ostraka.firstPort", 28_600) + number;
    }

    /** Starts a member with the smallest supported heap, 512 MB. */
    static Server ostraka(int number, String... options) throws IOException {
        return start("1280m", number, options);
    }

    /** Starts a member whose garbage collection does not dominate its CPU time. */
    static Server large(int number) throws IOException {
        return start("6g", number);
    }

    private static Server start(String memory, int number, String... options) throws IOException {
        return new Server(
                launcher(memory, "mongod"),
                ROOT.resolve("ostraka").resolve(Integer.toString(number)),
                port(number),
                options);
    }

    static List<String> launcher(String memory, String program) {
        return List.of("env", "OSTRAKA_MEMORY=" + memory, System.getProperty("ostraka.launcher", "./ostraka"), program);
    }

    static void deleteData() throws IOException {
        Directories.delete(ROOT.resolve("ostraka"));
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
