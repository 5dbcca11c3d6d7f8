package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.sharding.catalog.Changelog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that nothing grows with uptime; see docs/contributing/testing.md. {@link AgingRun} measures every quantity on every day, in
 * a JVM of its own. A quantity has grown if it is higher on each late day than on any early one, by more than its noise.
 */
@Tag("scaled")
class AgingTest {
    /** By then, the expiry of events, names and cached routing tables has set in. */
    private static final int WARM_UP_DAYS = 4;

    private static final int DAYS = Integer.getInteger("aging.days", TestSize.of(14, Integer.MAX_VALUE));
    private static final Duration TIME_LIMIT = Duration.ofMinutes(DAYS == Integer.MAX_VALUE ? 10 : 24 * 60);

    /** The quantities that may grow, as regular expressions, and how far. */
    private static final Map<String, Long> BOUNDS = Map.ofEntries(
            Map.entry("bytes of config.changelog on config", Changelog.CHANGES_BYTES),
            Map.entry("bytes of config.actionlog on config", Changelog.ACTIONS_BYTES),
            // One document of 70 bytes for each hash slot of a name.
            Map.entry("bytes of config.departures on .*", 70L << 16),
            // The record cache fills up with changelog entries: its index, and its pages outside the heap.
            Map.entry("bytes of \\[J in the heap", 32L << 20),
            Map.entry("objects of (java.nio.DirectByteBuffer|jdk.internal.foreign.*)", 2_048L),
            // The cache of query shapes fills up with those of dropped collections.
            Map.entry("objects of io.ostraka.core.operation.KnownShape", 1_024L),
            // Flushes add files until a compaction merges them.
            Map.entry("files .*sst", 64L),
            Map.entry(".* of .*org.rocksdb.*", 4_096L),
            // A move crosses up to 128 keys before it looks for a known empty range, and a step has up to 2,000 such
            // moves.
            Map.entry("keys skipped during .*", 128L * 2_000));

    @Test
    void nothingGrowsWithUptime(@TempDir Path directory) throws IOException {
        Path output = directory.resolve("measurements");
        List<String> command = ChildProcess.command(
                ChildProcess.classPath(),
                AgingRun.class.getName(),
                output.toString(),
                String.valueOf(TestSize.seed(1)),
                String.valueOf(DAYS),
                String.valueOf(TIME_LIMIT.toSeconds()));
        command.add(1, "--add-opens=java.base/java.lang=ALL-UNNAMED");
        Process run = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String log = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(run.onExit().join().exitValue()).as("%s", log).isZero();
        } finally {
            run.destroyForcibly();
        }

        Map<String, NavigableMap<Integer, Long>> quantities = read(output);
        int days = quantities.values().stream()
                .mapToInt(NavigableMap::lastKey)
                .max()
                .orElseThrow();
        System.out.println("Aged for " + days + " days, with " + quantities.size() + " quantities");
        assertThat(BOUNDS.keySet())
                .allMatch(
                        bounded -> quantities.keySet().stream().anyMatch(name -> name.matches(bounded)), "is measured");
        assertThat(quantities.entrySet().stream()
                        .flatMap(quantity -> growth(quantity.getKey(), quantity.getValue(), days).stream())
                        .collect(Collectors.joining("\n")))
                .as("what has grown")
                .isEmpty();
    }

    private static Optional<String> growth(String name, Map<Integer, Long> values, int days) {
        int window = Math.max(2, days / 8);
        long early = IntStream.rangeClosed(WARM_UP_DAYS + 1, WARM_UP_DAYS + window)
                .mapToLong(day -> values.getOrDefault(day, 0L))
                .max()
                .orElseThrow();
        long late = IntStream.rangeClosed(days - window + 1, days)
                .mapToLong(day -> values.getOrDefault(day, 0L))
                .min()
                .orElseThrow();
        // In a long run, one more object or byte on each day exceeds this, unless the quantity is large.
        long noise =
                (days - WARM_UP_DAYS - 2L * window) / 2 + early / 16 + (name.endsWith(" in the heap") ? 1_024 : 16);
        long bound = BOUNDS.entrySet().stream()
                .filter(entry -> name.matches(entry.getKey()))
                .mapToLong(Map.Entry::getValue)
                .max()
                .orElse(0);
        return late <= Math.max(early + noise, bound)
                ? Optional.empty()
                : Optional.of(name + " from " + early + " to " + late);
    }

    /** Returns each quantity's values by day. A day's range deletions count by the earlier ones that they overlap. */
    private static Map<String, NavigableMap<Integer, Long>> read(Path output) throws IOException {
        Map<String, NavigableMap<Integer, Long>> quantities = new TreeMap<>();
        Map<String, List<String[]>> ranges = new HashMap<>();
        try (Stream<String> lines = Files.lines(output)) {
            lines.map(line -> line.split("\t", -1)).forEach(fields -> {
                String name = fields[1];
                long value;
                if (name.equals(AgingRun.RANGE)) {
                    name = "overlaps of range tombstones in " + fields[2] + " " + fields[3];
                    List<String[]> earlier = ranges.computeIfAbsent(name, _ -> new ArrayList<>());
                    value = earlier.stream()
                            .filter(other -> other[4].compareTo(fields[5]) < 0 && fields[4].compareTo(other[5]) < 0)
                            .count();
                    earlier.add(fields);
                } else {
                    value = Long.parseLong(fields[2]);
                }
                quantities
                        .computeIfAbsent(name, _ -> new TreeMap<>())
                        .merge(Integer.parseInt(fields[0]), value, Long::sum);
            });
        }
        return quantities;
    }
}
