package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.adminCommand;
import static io.ostraka.router.monitor.Replies.label;
import static io.ostraka.router.monitor.Replies.problem;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.CollectionZones;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Finds a collection whose reads or writes concentrate on one shard, and explains why. */
@NullMarked
final class HotSpots {
    private static final double MIN_READS_PER_SECOND = 20;
    private static final double MIN_WRITES = 30;
    private static final double MIN_INSERT_SHARE = 0.05;
    private static final double STANDARD_ERRORS = 4;
    private static final int BURST_FACTOR = 3;
    private static final int KEY_BUDGET = 5_000;
    private static final int MIN_PERIODS = 3;
    private static final long MIN_DURATION_MILLIS = 7_000;

    private HotSpots() {}

    /**
     * Returns the shard with at least twice its even share of the load, or 80% of it. Real loads are never even, so
     * the count must also be beyond chance for a shard whose true share is halfway to that limit.
     */
    private static Optional<ShardId> hotShard(KeySamples load, List<ShardId> shards) {
        double even = 1.0 / shards.size();
        double limit = Math.min(0.8, 2 * even);
        double ordinary = (even + limit) / 2;
        double variance = Math.max(4, load.count() * ordinary * (1 - ordinary));
        double threshold =
                Math.max(limit * load.count(), ordinary * load.count() + STANDARD_ERRORS * Math.sqrt(variance));
        return shards.stream()
                .max(Comparator.comparingDouble(shard -> load.ofShard(shard).count()))
                .filter(shard -> load.ofShard(shard).count() >= threshold);
    }

    static boolean hasLightWrites(KeySamples counts) {
        double writes = counts.ofKind(true).count();
        return writes > 0 && writes < 2 * MIN_WRITES;
    }

    /** Decides from the counts alone whether a diagnosis, which fetches and sorts keys, could find anything. */
    static boolean needsDiagnosis(KeySamples counts, BsonDocument pattern, List<ShardId> shards) {
        boolean mayBeMonotonic = !pattern.isString(pattern.getFirstKey());
        return Stream.of(true, false).anyMatch(write -> {
            KeySamples load = withoutBursts(counts.ofKind(write));
            return isSustained(load)
                    && ((write && mayBeMonotonic) || hotShard(load, shards).isPresent());
        });
    }

    /** Returns the problem, if any. Each zone's load is compared among the shards that could take it. */
    static Optional<Document> diagnose(ClusterProbe probe, RoutingTable table, List<ShardId> shards, long millis) {
        KeySamples samples =
                KeySamples.collect(probe, shards, Optional.of(table.head().uuid()), millis, KEY_BUDGET);
        List<CollectionZones.Range> ranges = CollectionZones.read(
                        table.namespace().toString(), (name, filter) -> probe.find(name, new Document(filter)))
                .ranges(table.key());
        if (ranges.isEmpty()) {
            return diagnose(probe, table, shards, samples);
        }
        KeySamples unzoned = samples.within(
                table.key(),
                key -> ranges.stream().noneMatch(range -> range.keys().contains(key)));
        List<BsonDocument> stored = probe.find("shards", new Document());
        return diagnose(probe, table, shards, unzoned)
                .or(() -> ranges.stream()
                        .collect(Collectors.groupingBy(CollectionZones.Range::zone, TreeMap::new, Collectors.toList()))
                        .entrySet()
                        .stream()
                        .flatMap(zone -> diagnose(
                                probe,
                                table,
                                shardsOf(zone.getKey(), stored, shards),
                                samples.within(
                                        table.key(),
                                        key -> zone.getValue().stream()
                                                .anyMatch(range -> range.keys().contains(key))))
                                .stream())
                        .findFirst());
    }

    private static List<ShardId> shardsOf(String zone, List<BsonDocument> stored, List<ShardId> shards) {
        return stored.stream()
                .filter(shard -> shard.getArray("tags", new BsonArray()).contains(new BsonString(zone)))
                .map(shard -> new ShardId(Replies.text(shard, "_id")))
                .filter(shards::contains)
                .toList();
    }

    private static Optional<Document> diagnose(
            ClusterProbe probe, RoutingTable table, List<ShardId> shards, KeySamples samples) {
        if (shards.size() < 2) {
            return Optional.empty();
        }
        for (boolean write : List.of(true, false)) {
            KeySamples load = withoutBursts(samples.ofKind(write));
            if (!isSustained(load)) {
                continue;
            }
            List<KeySamples.Access> accesses = load.accesses(table.key());
            Optional<ShardId> hot = hotShard(load, shards);
            String title = hot.map(shard -> String.format(
                            Locale.ROOT,
                            "%s takes %.0f%% of the %s %s",
                            shard,
                            100 * load.ofShard(shard).count() / load.count(),
                            write ? "writes to" : "reads of",
                            table.namespace()))
                    .orElse("One shard at a time takes the writes to " + table.namespace());
            if (write && !table.key().isHashed(0) && isMonotonic(accesses)) {
                if (isPassingThrough(table, accesses)) {
                    continue;
                }
                return Optional.of(problem(
                        "monotonicKey",
                        title,
                        "The values of '" + movingField(table.key().fields(), accesses)
                                + "' are monotonic, so writes go to one chunk.",
                        adminCommand(
                                new Document("shardKeyReport", table.namespace().toString()))));
            }
            if (movesOn(accesses)) {
                continue;
            }
            List<KeySamples.Access> onHot = accesses.stream()
                    .filter(access ->
                            hot.equals(Optional.of(table.ownerOf(access.key().bytes()))))
                    .toList();
            if (onHot.size() * 2L
                    > accesses.stream()
                            .filter(access ->
                                    hot.equals(Optional.of(access.window().shard())))
                            .count()) {
                return Optional.of(explain(probe, table, title, onHot));
            }
        }
        return Optional.empty();
    }

    private static Document explain(
            ClusterProbe probe, RoutingTable table, String title, List<KeySamples.Access> accesses) {
        Optional<Document> colocated = explainColocated(probe, table, title, accesses);
        if (colocated.isPresent()) {
            return colocated.get();
        }
        Map.Entry<BsonDocument, Double> top =
                KeySamples.heaviest(accesses, KeySamples.Access::value, 1).getFirst();
        if (top.getValue() > 0.5) {
            return problem(
                    "hotValue",
                    title,
                    String.format(
                            Locale.ROOT,
                            "The key value %s is %.0f%% of that load, and a chunk cannot be split within one value. A longer key helps if the value has many documents.",
                            label(top.getKey()),
                            100 * top.getValue()),
                    refineCommand(table.namespace(), table.key().pattern()));
        }
        String namespace = table.namespace().toString();
        return balancesByLoad(probe, namespace)
                ? problem(
                        "hotRange",
                        title,
                        "The busiest key ranges are on one shard. The balancer spreads them if the load lasts and the shard is busier than the others in total. A dry run shows its plan.",
                        adminCommand(new Document("balancerCollectionStatus", namespace).append("dryRun", true)))
                : problem(
                        "hotRange",
                        title,
                        "The busiest key ranges are on one shard, and this collection is balanced only by size. Let the balancer spread them.",
                        adminCommand(
                                new Document("configureCollectionBalancing", namespace).append("balanceByLoad", true)));
    }

    /** Neither a longer key nor the balancer can divide one value of a group's shared fields. */
    private static Optional<Document> explainColocated(
            ClusterProbe probe, RoutingTable table, String title, List<KeySamples.Access> accesses) {
        String namespace = table.namespace().toString();
        BsonDocument stored = probe.find("collections", new Document("_id", namespace)).stream()
                .findFirst()
                .orElseGet(BsonDocument::new);
        BsonDocument group = Replies.section(stored, "colocation");
        if (group.isEmpty() || probe.count("collections", new Document("colocation.group", group.get("group"))) < 2) {
            return Optional.empty();
        }
        Map.Entry<BsonDocument, Double> top = KeySamples.heaviest(
                        accesses, access -> prefix(access.value(), Replies.number(group, "fields")), 1)
                .getFirst();
        Document leave = new Document("shardCollection", namespace)
                .append("key", table.key().pattern());
        if (Replies.flag(stored, "unique")) {
            leave.append("unique", true);
        }
        return Optional.of(top)
                .filter(value -> value.getValue() > 0.5)
                .map(value -> problem(
                        "hotColocatedValue",
                        title,
                        String.format(
                                Locale.ROOT,
                                "The value %s is %.0f%% of that load, and a colocation group never divides a value of its shared fields. Take the collection out of the group, or colocate by keys that share more fields.",
                                label(value.getKey()),
                                100 * value.getValue()),
                        adminCommand(leave.append("colocateWith", false))));
    }

    private static BsonDocument prefix(BsonDocument key, long fields) {
        BsonDocument prefix = new BsonDocument();
        key.entrySet().stream().limit(fields).forEach(field -> prefix.put(field.getKey(), field.getValue()));
        return prefix;
    }

    private static boolean balancesByLoad(ClusterProbe probe, String namespace) {
        return probe.find("collections", new Document("_id", namespace)).stream()
                .filter(stored -> stored.isBoolean("balanceByLoad"))
                .map(stored -> Replies.flag(stored, "balanceByLoad"))
                .findFirst()
                .orElseGet(() ->
                        probe.count("settings", new Document("_id", "balanceByLoad").append("enabled", true)) > 0);
    }

    /** Returns the commands that extend a key by {@code _id}, or the report command if the key already has it. */
    static String refineCommand(Namespace namespace, BsonDocument pattern) {
        if (pattern.containsKey("_id")) {
            return adminCommand(new Document("shardKeyReport", namespace.toString()));
        }
        BsonDocument longer = pattern.clone().append("_id", new BsonInt32(1));
        return "db.getSiblingDB(" + quote(namespace.database()) + ").getCollection(" + quote(namespace.collection())
                + ").createIndex(" + longer.toJson() + ");\n"
                + adminCommand(new Document("refineCollectionShardKey", namespace.toString()).append("key", longer));
    }

    private static String quote(String name) {
        return label(new BsonDocument("", new BsonString(name)));
    }

    /** Whether the middle half of the keys moves past itself, in one direction, from each period to the next. */
    private static boolean isMonotonic(List<KeySamples.Access> accesses) {
        List<List<KeySamples.Access>> periods = periods(accesses);
        return periods.size() == MIN_PERIODS && (ascends(periods) || ascends(periods.reversed()));
    }

    /** Whether the load leaves its keys between any two periods, so that moving or splitting them would not help. */
    static boolean movesOn(List<KeySamples.Access> accesses) {
        List<List<KeySamples.Access>> periods = periods(accesses);
        return IntStream.range(0, periods.size())
                .boxed()
                .flatMap(i -> periods.stream().skip(i + 1L).map(later -> List.of(periods.get(i), later)))
                .anyMatch(pair -> ascends(pair) || ascends(pair.reversed()));
    }

    /** Whether monotonic writes pass through existing documents or chunks, as a backfill does, instead of extending an open-ended chunk. */
    private static boolean isPassingThrough(RoutingTable table, List<KeySamples.Access> accesses) {
        List<List<KeySamples.Access>> periods = periods(accesses);
        if (periods.stream().anyMatch(period -> insertShare(period) < MIN_INSERT_SHARE)) {
            return true;
        }
        boolean rising = ascends(periods);
        KeySamples.Access latest = quantile(periods.getLast(), rising ? 0.75 : 0.25);
        List<String> fields = table.key().fields();
        String moving = movingField(fields, accesses);
        BsonDocument end = prefix(latest.value(), fields.indexOf(moving))
                .append(moving, rising ? new BsonMaxKey() : new BsonMinKey());
        byte[] encoded = table.key().bounds().encode(table.key().bounds().complete(end));
        KeyRange chunk = table.chunkOf(latest.key().bytes()).range();
        return rising
                ? Arrays.compareUnsigned(chunk.max(), encoded) < 0
                : Arrays.compareUnsigned(chunk.min(), encoded) > 0;
    }

    private static double insertShare(List<KeySamples.Access> accesses) {
        return accesses.stream()
                        .mapToDouble(access -> access.weight() * access.window().insertShare())
                        .sum()
                / accesses.stream().mapToDouble(KeySamples.Access::weight).sum();
    }

    private static List<List<KeySamples.Access>> periods(List<KeySamples.Access> accesses) {
        long first = accesses.stream()
                .mapToLong(access -> access.window().start())
                .min()
                .orElse(0);
        long last = accesses.stream()
                .mapToLong(access -> access.window().start())
                .max()
                .orElse(0);
        return List.copyOf(accesses.stream()
                .collect(Collectors.groupingBy(
                        access -> (access.window().start() - first) * MIN_PERIODS / (last - first + 1),
                        TreeMap::new,
                        Collectors.toList()))
                .values());
    }

    /** Returns the first field that varies in the middle half of the keys, such as the time after one busy tenant. */
    private static String movingField(List<String> fields, List<KeySamples.Access> accesses) {
        BsonDocument low = quantile(accesses, 0.25).value();
        BsonDocument high = quantile(accesses, 0.75).value();
        return fields.stream()
                .filter(field -> !Objects.equals(low.get(field), high.get(field)))
                .findFirst()
                .orElse(fields.getFirst());
    }

    private static boolean ascends(List<List<KeySamples.Access>> periods) {
        return IntStream.range(1, periods.size())
                .allMatch(i -> quantile(periods.get(i - 1), 0.75)
                                .key()
                                .compareTo(quantile(periods.get(i), 0.25).key())
                        < 0);
    }

    private static KeySamples.Access quantile(List<KeySamples.Access> accesses, double share) {
        double remaining =
                share * accesses.stream().mapToDouble(KeySamples.Access::weight).sum();
        List<KeySamples.Access> sorted = accesses.stream()
                .sorted(Comparator.comparing(KeySamples.Access::key))
                .toList();
        for (KeySamples.Access access : sorted) {
            remaining -= access.weight();
            if (remaining <= 0) {
                return access;
            }
        }
        return sorted.getLast();
    }

    /** Removes a burst, such as one {@code deleteMany}: a window with several times the usual count of all shards. */
    static KeySamples withoutBursts(KeySamples load) {
        ToLongFunction<KeySamples.Window> slot =
                window -> Math.round((double) (window.start() - load.start()) / KeySamples.WINDOW_MILLIS);
        Map<Long, Long> totals = load.windows().stream()
                .collect(Collectors.groupingBy(slot::applyAsLong, Collectors.summingLong(KeySamples.Window::count)));
        List<Long> sorted = totals.values().stream().sorted().toList();
        return load.filter(window -> window.count() <= BURST_FACTOR * sorted.get((sorted.size() - 1) / 2));
    }

    /** A short burst is no hot spot, and does not show whether the keys are monotonic. */
    private static boolean isSustained(KeySamples load) {
        var starts = load.windows().stream().mapToLong(KeySamples.Window::start).summaryStatistics();
        return (load.ofKind(true).count() >= MIN_WRITES || load.perSecond() >= MIN_READS_PER_SECOND)
                && starts.getCount() >= MIN_PERIODS
                && starts.getMax() - starts.getMin() > MIN_DURATION_MILLIS;
    }
}
