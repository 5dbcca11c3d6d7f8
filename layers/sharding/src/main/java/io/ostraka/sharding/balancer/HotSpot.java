package io.ostraka.sharding.balancer;

import io.ostraka.core.error.MessageJson;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterLoad.Sample;
import io.ostraka.sharding.balancer.LoadLedger.SampledChunk;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * An overloaded shard that no migration relieves. {@code detail} gives the figures and the remedy.
 *
 * @param namespace the busiest collection
 * @param leader the leader of its colocation group, or else the collection itself
 */
@NullMarked
public record HotSpot(Namespace namespace, Namespace leader, ShardId shard, String reason, String detail) {

    /** Explains the load of the shard's busiest collection. {@code costlyMove} describes the best rejected move. */
    static HotSpot diagnose(LoadLedger ledger, ShardId shard, List<SampledChunk> chunks, Optional<String> costlyMove) {
        Map<Namespace, List<Sample>> collections = new LinkedHashMap<>();
        chunks.forEach(chunk -> collections
                .computeIfAbsent(chunk.collection().table().namespace(), _ -> new ArrayList<>())
                .addAll(chunk.samples()));
        Comparator<List<Sample>> byRate =
                Comparator.comparingDouble(samples -> Rates.of(samples).mean());
        var busiest = Collections.max(collections.entrySet(), Map.Entry.comparingByValue(byRate));
        Namespace leader = busiest.getKey();
        List<Sample> hottest = Collections.max(LoadSplits.byKey(busiest.getValue()), byRate);
        boolean hotValue = Rates.of(hottest).mean() > ledger.rate(shard) / 2;
        Optional<ClusterLoad.GroupMember> member = Collections.max(
                        (hotValue ? hottest : busiest.getValue())
                                .stream()
                                        .collect(Collectors.groupingBy(
                                                Sample::member, LinkedHashMap::new, Collectors.toList()))
                                        .values(),
                        byRate)
                .getFirst()
                .member();
        Namespace namespace = member.map(ClusterLoad.GroupMember::namespace).orElse(leader);
        String figures = String.format(
                Locale.ROOT,
                "%s serves %.0f operations/s, %.0f of them on this %s; the target is %.0f. ",
                shard,
                ledger.rate(shard),
                Rates.of(busiest.getValue()).mean(),
                member.isPresent() ? "colocation group" : "collection",
                ledger.target(Optional.empty()));
        if (hotValue && member.isPresent()) {
            BsonDocument value = new BsonDocument();
            hottest.getFirst().bound().toBson().entrySet().stream()
                    .limit(member.get().sharedFields())
                    .forEach(field -> value.put(field.getKey(), field.getValue()));
            return new HotSpot(
                    namespace,
                    leader,
                    shard,
                    "hotColocatedValue",
                    figures
                            + String.format(
                                    Locale.ROOT,
                                    "The value %s takes %.0f, mostly on %s, and a group never divides a value of its shared fields. Take that collection out of the group by repeating its shardCollection with colocateWith: false, or colocate by keys that share more fields.",
                                    MessageJson.of(value),
                                    Rates.of(hottest).mean(),
                                    namespace));
        }
        if (hotValue) {
            return new HotSpot(
                    namespace,
                    leader,
                    shard,
                    "hotValue",
                    figures
                            + String.format(
                                    Locale.ROOT,
                                    "The key %s takes %.0f and cannot be split. Use refineCollectionShardKey if it has many documents; otherwise cache or divide the document.",
                                    MessageJson.of(hottest.getFirst().bound().toBson()),
                                    Rates.of(hottest).mean()));
        }
        if (isMonotonic(busiest.getValue(), Arrays::compareUnsigned)
                || isMonotonic(busiest.getValue(), (a, b) -> Arrays.compareUnsigned(b, a))) {
            return new HotSpot(
                    namespace,
                    leader,
                    shard,
                    "monotonicKey",
                    figures
                            + "The keys rise or fall steadily, so a range is cold before it has moved. Use shardKeyReport to choose another key, then reshardCollection.");
        }
        return costlyMove
                .map(move -> new HotSpot(
                        namespace,
                        leader,
                        shard,
                        "tooCostly",
                        move + " That is too long; use moveRange if the load will last."))
                .orElseGet(
                        () -> new HotSpot(
                                namespace,
                                leader,
                                shard,
                                "noMovableRange",
                                figures
                                        + "No range with a steady load fits on another shard. Check zones, free disk space, jumbo chunks and unsharded collections."));
    }

    /** Whether the middle third of the keys moves past itself from each period to the next. */
    private static boolean isMonotonic(List<Sample> samples, Comparator<byte[]> order) {
        List<List<byte[]>> periods = IntStream.range(0, ClusterLoad.PERIODS)
                .mapToObj(period -> samples.stream()
                        .filter(sample -> sample.period() == period)
                        .map(Sample::key)
                        .sorted(order)
                        .toList())
                .toList();
        return Rates.of(samples).lowest() > 0
                && IntStream.range(1, periods.size()).allMatch(i -> {
                    List<byte[]> earlier = periods.get(i - 1);
                    List<byte[]> later = periods.get(i);
                    return order.compare(earlier.get(earlier.size() * 2 / 3), later.get(later.size() / 3)) < 0;
                });
    }
}
