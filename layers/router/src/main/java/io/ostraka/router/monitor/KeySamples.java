package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.number;

import io.ostraka.command.request.cluster.KeySamplesRequest;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * The key samples of all members. Times are in milliseconds, on the router's clock.
 *
 * @param unsampled the members that did not reply or have sampling turned off
 */
@NullMarked
record KeySamples(long start, long end, List<Window> windows, List<String> unsampled) {
    static final long WINDOW_MILLIS = 2_000;

    /** Members report only finished windows, so the period ends this long before the present. */
    private static final long DELAY_MILLIS = 2_200;

    private static final long MAX_UNMERGED_MILLIS = 3_600_000;
    private static final int MERGED_WINDOWS = 120;

    /** One member's reads or writes of a collection. Each key stands for an equal share of {@code count}. */
    record Window(
            ShardId shard,
            UUID collection,
            boolean write,
            long start,
            long end,
            long count,
            double insertShare,
            List<BsonDocument> keys) {
        double countIn(long from, long to) {
            return (double) count * Math.max(0, Math.min(end, to) - Math.max(start, from)) / Math.max(1, end - start);
        }
    }

    /** One sampled key and the number of documents that it stands for. */
    record Access(Window window, BsonDocument value, KeyString key, double weight) {}

    /** Collects about {@code keyBudget} keys at most, but at least one per window unless the budget is 0. */
    static KeySamples collect(
            ClusterProbe probe, List<ShardId> shards, Optional<UUID> collection, long millis, int keyBudget) {
        return collect(probe, shards, collection, millis, keyBudget, Long.MAX_VALUE);
    }

    /** Collects a period that ends at {@code latestEnd}, or at the last finished window if that is earlier. */
    static KeySamples collect(
            ClusterProbe probe,
            List<ShardId> shards,
            Optional<UUID> collection,
            long millis,
            int keyBudget,
            long latestEnd) {
        long now = probe.services.clock().wallMillis();
        long end = Math.clamp(latestEnd, 0, now - DELAY_MILLIS) / WINDOW_MILLIS * WINDOW_MILLIS;
        long step = millis > MAX_UNMERGED_MILLIS || latestEnd < now - DELAY_MILLIS
                ? Math.max(WINDOW_MILLIS, millis / MERGED_WINDOWS)
                : 0;
        int maxKeys =
                (int) Math.ceilDiv(keyBudget, Math.max(1, 2L * shards.size() * millis / Math.max(step, WINDOW_MILLIS)));
        Document request = new KeySamplesRequest(collection, now - end + millis, maxKeys, now - end, step).toDocument();
        List<Map.Entry<ShardId, String>> members = shards.stream()
                .flatMap(shard -> probe.hosts(shard).stream().map(host -> Map.entry(shard, host)))
                .toList();
        List<BsonDocument> replies = probe.parallel(
                members,
                member -> probe.call(member.getValue(), "admin", request).orElseGet(BsonDocument::new));
        List<Window> windows = new ArrayList<>();
        List<String> unsampled = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            if (!flag(replies.get(i), "enabled")) {
                unsampled.add(members.get(i).getValue());
            }
            for (BsonDocument window : list(replies.get(i), "windows")) {
                windows.add(new Window(
                        members.get(i).getKey(),
                        window.getBinary("uuid").asUuid(),
                        flag(window, "write"),
                        now - number(window, "startAge"),
                        now - number(window, "endAge"),
                        number(window, "count"),
                        (double) number(window, "inserts") / number(window, "count"),
                        list(window, "keys")));
            }
        }
        windows.removeIf(window -> window.countIn(end - millis, end) == 0);
        return new KeySamples(end - millis, end, windows, unsampled);
    }

    KeySamples filter(Predicate<Window> condition) {
        return new KeySamples(start, end, windows.stream().filter(condition).toList(), unsampled);
    }

    /** Keeps the keys of a range, and the part of each count that they stand for. */
    KeySamples within(ShardKey key, KeyRange range) {
        return within(key, range::contains);
    }

    /** Keeps the keys whose encoding meets a condition, and the part of each count that they stand for. */
    KeySamples within(ShardKey key, Predicate<byte[]> condition) {
        List<Window> kept = new ArrayList<>();
        for (Window window : windows) {
            List<BsonDocument> keys = window.keys.stream()
                    .filter(value -> List.copyOf(value.keySet()).equals(key.fields())
                            && condition.test(key.bounds().encode(value)))
                    .toList();
            if (!keys.isEmpty()) {
                kept.add(new Window(
                        window.shard,
                        window.collection,
                        window.write,
                        window.start,
                        window.end,
                        Math.round((double) window.count * keys.size() / window.keys.size()),
                        window.insertShare,
                        keys));
            }
        }
        return new KeySamples(start, end, kept, unsampled);
    }

    KeySamples ofKind(boolean write) {
        return filter(window -> window.write() == write);
    }

    KeySamples ofShard(ShardId shard) {
        return filter(window -> window.shard().equals(shard));
    }

    double count() {
        return windows.stream()
                .mapToDouble(window -> window.countIn(start, end))
                .sum();
    }

    double perSecond() {
        return count() * 1_000 / (double) (end - start);
    }

    /** Returns the sampled keys, except those from before a change of the shard key's fields. */
    List<Access> accesses(ShardKey key) {
        List<Access> accesses = new ArrayList<>();
        byte[] noTypes = new byte[0];
        List<String> fields = key.fields();
        for (Window window : windows) {
            double weight = window.countIn(start, end) / window.keys().size();
            window.keys().stream()
                    .filter(value -> List.copyOf(value.keySet()).equals(fields))
                    .forEach(value -> accesses.add(
                            new Access(window, value, new KeyString(key.bounds().encode(value), noTypes), weight)));
        }
        return accesses;
    }

    /** Groups accesses and returns the heaviest groups with their shares of the total. */
    static <T> List<Map.Entry<T, Double>> heaviest(List<Access> accesses, Function<Access, T> group, int limit) {
        double total = accesses.stream().mapToDouble(Access::weight).sum();
        return accesses.stream()
                .collect(Collectors.toMap(group, access -> access.weight() / total, Double::sum))
                .entrySet()
                .stream()
                .sorted(Map.Entry.<T, Double>comparingByValue().reversed())
                .limit(limit)
                .toList();
    }
}
