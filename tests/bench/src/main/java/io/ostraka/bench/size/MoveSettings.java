package io.ostraka.bench.size;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The arguments of the cases on a sharded cluster.
 *
 * @param systems MongoDB, or Ostraka with a record layout
 * @param chunkMegabytes by default 128 for 3 GB, and less in proportion
 * @param seconds the time after which balancing is stopped, and the longest wait for the cleanup
 * @param warmUp the seconds in which the JVMs rehearse migrations and queries
 * @param cleanup whether to wait for the cleanup, and measure it
 * @param cleanupDelay the seconds that orphans stay; the servers' default also outlasts a move of a few gigabytes
 * @param cacheMegabytes by default a sixth of the data, but at least MongoDB's minimum
 * @param keys the shard keys of {@code add}
 * @param methods how {@code spread} moves the data
 * @param fastLoad whether MongoDB loads with a large cache, which makes its load time incomparable
 * @param parameters {@code name=value} pairs for Ostraka's shards
 */
@NullMarked
record MoveSettings(
        Path mongodb,
        List<String> systems,
        int megabytes,
        int chunkMegabytes,
        int cacheMegabytes,
        int members,
        int seconds,
        int warmUp,
        boolean cleanup,
        int cleanupDelay,
        List<String> keys,
        List<String> methods,
        boolean fastLoad,
        List<String> parameters) {
    static final String USAGE =
            "systems=shardKey,insertion,mongodb megabytes=3000 chunkMegabytes=128 cacheMegabytes=512 members=1 seconds=600 warmUp=40 cleanup=true cleanupDelay=150 keys=ranged,hashed methods=balancer,reshard fastLoad=false parameters=NAME=VALUE,...";

    static MoveSettings parse(Path mongodb, List<String> options) {
        Map<String, String> given = new HashMap<>();
        options.stream().map(option -> option.split("=", 2)).forEach(pair -> given.put(pair[0], pair[1]));
        int megabytes = number(given, "megabytes", 3_000);
        MoveSettings settings = new MoveSettings(
                mongodb,
                choices(given, "systems", "shardKey", "insertion", "mongodb"),
                megabytes,
                number(given, "chunkMegabytes", Math.clamp(megabytes * 128L / 3_000, 1, 128)),
                number(given, "cacheMegabytes", Math.max(264, megabytes * 512 / 3_000)),
                number(given, "members", 1),
                number(given, "seconds", 600),
                number(given, "warmUp", 40),
                choices(given, "cleanup", "true", "false").getFirst().equals("true"),
                number(given, "cleanupDelay", 150),
                choices(given, "keys", "ranged", "hashed"),
                choices(given, "methods", "balancer", "reshard"),
                choices(given, "fastLoad", "false", "true").getFirst().equals("true"),
                list(given, "parameters"));
        require(given.isEmpty(), given.keySet().toString());
        return settings;
    }

    private static List<String> list(Map<String, String> given, String name, String... defaults) {
        String value = given.remove(name);
        return List.of(value == null ? defaults : value.split(",", -1));
    }

    private static List<String> choices(Map<String, String> given, String name, String... all) {
        List<String> chosen = list(given, name, all);
        require(List.of(all).containsAll(chosen), name);
        return chosen;
    }

    private static int number(Map<String, String> given, String name, int otherwise) {
        String value = given.remove(name);
        require(value == null || value.matches("[1-9]\\d{0,6}"), name);
        return value == null ? otherwise : Integer.parseInt(value);
    }

    private static void require(boolean valid, String name) {
        if (!valid) {
            throw new IllegalArgumentException("Invalid option " + name + ". The options and their defaults: " + USAGE);
        }
    }
}
