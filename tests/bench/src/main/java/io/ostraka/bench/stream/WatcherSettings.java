package io.ostraka.bench.stream;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The arguments of {@link WatchersBench}. Durations are in seconds and apply to each case.
 *
 * @param cases the cases that run on Ostraka alone
 * @param compareCases the cases that run on both products, if there is a MongoDB
 * @param warmUp the duration of the rehearsal that precedes all measurements
 * @param settle the duration of the unmeasured inserts after the streams have opened
 * @param awaitMillis the {@code maxAwaitTimeMS} of the streams
 */
@NullMarked
record WatcherSettings(
        Optional<Path> mongodb,
        List<WatcherCase> cases,
        int shards,
        int streams,
        int rate,
        List<WatcherCase> compareCases,
        int compareStreams,
        int compareRate,
        int warmUp,
        int settle,
        int idle,
        int seconds,
        int awaitMillis) {
    private static final String DEFAULTS = "cases=none,other,all,key,field shards=4 streams=1000 rate=500"
            + " compareCases=key,field compareStreams=300 compareRate=10"
            + " warmUp=15 settle=3 idle=10 seconds=10 awaitMillis=1000";

    static WatcherSettings parse(List<String> arguments) {
        Optional<Path> mongodb = arguments.stream()
                .limit(1)
                .filter(first -> !first.contains("="))
                .map(Path::of)
                .findFirst();
        Map<String, String> values = new HashMap<>();
        for (String option : DEFAULTS.split(" ", -1)) {
            String[] pair = option.split("=", 2);
            values.put(pair[0], pair[1]);
        }
        for (String option : arguments.subList(mongodb.isPresent() ? 1 : 0, arguments.size())) {
            String[] pair = option.split("=", 2);
            if (pair.length != 2 || values.put(pair[0], pair[1]) == null) {
                throw invalid(option);
            }
        }
        return new WatcherSettings(
                mongodb,
                cases(values, "cases"),
                number(values, "shards", 1),
                number(values, "streams", 1),
                number(values, "rate", 1),
                mongodb.isPresent() ? cases(values, "compareCases") : List.of(),
                number(values, "compareStreams", 1),
                number(values, "compareRate", 1),
                number(values, "warmUp", 0),
                number(values, "settle", 0),
                number(values, "idle", 1),
                number(values, "seconds", 1),
                number(values, "awaitMillis", 1));
    }

    private static List<WatcherCase> cases(Map<String, String> values, String name) {
        return Stream.of(values.getOrDefault(name, "").split(",", -1))
                .filter(word -> !word.isEmpty())
                .map(word -> Stream.of(WatcherCase.values())
                        .filter(each -> each.toString().equals(word))
                        .findFirst()
                        .orElseThrow(() -> invalid(name)))
                .toList();
    }

    private static int number(Map<String, String> values, String name, int minimum) {
        String value = values.getOrDefault(name, "");
        if (!value.matches("\\d{1,5}") || Integer.parseInt(value) < minimum) {
            throw invalid(name);
        }
        return Integer.parseInt(value);
    }

    private static IllegalArgumentException invalid(String option) {
        return new IllegalArgumentException(
                "Invalid option " + option + ". The options and their defaults: " + DEFAULTS);
    }
}
