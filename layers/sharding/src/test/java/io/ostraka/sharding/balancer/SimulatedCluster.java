package io.ostraka.sharding.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Runs the policy on one collection with noisy samples of a modelled load. A step is one period and one round. */
@NullMarked
final class SimulatedCluster {
    static final int KEYS_PER_SHARD = 1_000;
    private static final int KEYS_PER_CHUNK = 100;
    private static final int SAMPLES_PER_PERIOD = 330;
    private static final long STEP_MILLIS = 15_000;
    private static final long KEY_BYTES = 1 << 20;
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final UUID COLLECTION = new UUID(1, 1);

    final List<ClusterState.Shard> shards = new ArrayList<>();
    final List<Zone> zones = new ArrayList<>();
    final List<BalancerPolicy.Move> moves = new ArrayList<>();
    final Map<ShardId, Double> unshardedRates = new HashMap<>();
    final int keys;
    List<HotSpot> hotSpots = List.of();

    Set<ShardId> unsampled = Set.of();
    int coolingSteps = Integer.MAX_VALUE;
    RoutingTable table;

    private final SplittableRandom random;
    private final RawDocument[] bounds;
    private final byte[][] encoded;
    private final Deque<List<ClusterLoad.Sample>> periods = new ArrayDeque<>();
    private final LoadMoves history = new LoadMoves();
    private long step;

    SimulatedCluster(int shardCount, long seed) {
        random = new SplittableRandom(seed);
        keys = shardCount * KEYS_PER_SHARD;
        bounds = IntStream.range(0, keys)
                .mapToObj(k -> new RawBuilder().put("k", k).build().compact())
                .toArray(RawDocument[]::new);
        encoded = Arrays.stream(bounds)
                .map(bound -> KEY.bounds().encode(bound.toBson()))
                .toArray(byte[][]::new);
        IntStream.range(0, shardCount)
                .forEach(i -> shards.add(new ClusterState.Shard(new ShardId("s" + i), false, Set.of())));
        List<Chunk> chunks = new ArrayList<>();
        for (int k = 0; k < keys; k += KEYS_PER_CHUNK) {
            chunks.add(new Chunk(
                    range(k, k + KEYS_PER_CHUNK), shards.get(k / KEYS_PER_SHARD).id(), k + 1L));
        }
        table = RoutingTable.of(
                new RoutingTable.Head(
                        new Namespace("d", "c"),
                        COLLECTION,
                        KEY,
                        false,
                        true,
                        new Generation(new ObjectId(new byte[12]), new BsonTimestamp(1, 1))),
                chunks);
        periods.addAll(Collections.nCopies(ClusterLoad.PERIODS, List.of()));
    }

    KeyRange range(int from, int to) {
        return new KeyRange(from == 0 ? KEY.lowest() : encoded[from], to == keys ? KEY.highest() : encoded[to]);
    }

    private int position(byte[] bound) {
        int found = Arrays.binarySearch(encoded, bound, Arrays::compareUnsigned);
        return found < 0 ? -found - 1 : found;
    }

    private IntStream keysIn(KeyRange range) {
        return IntStream.range(position(range.min()), position(range.max()));
    }

    private Map<ShardId, int[]> keysByShard() {
        Map<ShardId, int[]> owned = new TreeMap<>();
        table.chunks().stream()
                .collect(Collectors.groupingBy(Chunk::owner))
                .forEach((shard, chunks) -> owned.put(
                        shard,
                        chunks.stream()
                                .flatMapToInt(chunk -> keysIn(chunk.range()))
                                .toArray()));
        return owned;
    }

    /** Returns the true load of the busiest shard, as a multiple of the mean. */
    double imbalance(IntToDoubleFunction rate) {
        var loads = keysByShard().values().stream()
                .mapToDouble(owned -> Arrays.stream(owned).mapToDouble(rate).sum())
                .summaryStatistics();
        return loads.getMax() / loads.getAverage();
    }

    /** Returns the shards whose true load exceeds a multiple of the mean. */
    List<ShardId> loadedAbove(double multiple, IntToDoubleFunction rate) {
        double limit = multiple * IntStream.range(0, keys).mapToDouble(rate).sum() / shards.size();
        return keysByShard().entrySet().stream()
                .filter(owned ->
                        Arrays.stream(owned.getValue()).mapToDouble(rate).sum() > limit)
                .map(Map.Entry::getKey)
                .toList();
    }

    double movedShare() {
        return (double) moves.stream()
                        .mapToLong(move -> keysIn(move.part().range()).count())
                        .sum()
                / keys;
    }

    /** Runs steps with the given operations per second on each key, and returns the number of moves. */
    int run(int steps, IntToDoubleFunction rate) {
        int before = moves.size();
        for (int i = 0; i < steps; i++) {
            periods.removeFirst();
            periods.addLast(keysByShard().entrySet().stream()
                    .flatMap(owned -> sample(owned.getKey(), owned.getValue(), rate).stream())
                    .toList());
            round();
        }
        return moves.size() - before;
    }

    /** Runs until nothing has moved for two windows, and returns the number of moves. */
    int settle(IntToDoubleFunction rate) {
        int before = moves.size();
        for (int attempt = 0; run(2 * ClusterLoad.PERIODS, rate) > 0; attempt++) {
            assertThat(attempt).as("attempts to settle").isLessThan(25);
        }
        return moves.size() - before;
    }

    private List<ClusterLoad.Sample> sample(ShardId shard, int[] owned, IntToDoubleFunction rate) {
        double[] cumulative = Arrays.stream(owned).mapToDouble(rate).toArray();
        double total = 0;
        for (int i = 0; i < owned.length; i++) {
            total += cumulative[i];
            cumulative[i] = total;
        }
        double measured = total * random.nextGaussian(1, 0.03);
        List<ClusterLoad.Sample> samples = new ArrayList<>();
        samples.add(new ClusterLoad.Sample(
                shard, new UUID(0, 0), new byte[0], bounds[0], 0, unshardedRates.getOrDefault(shard, 0.0)));
        for (double draw : total > 0
                ? random.doubles(SAMPLES_PER_PERIOD, 0, total).sorted().toArray()
                : new double[0]) {
            int found = Arrays.binarySearch(cumulative, draw);
            int key = owned[found < 0 ? -found - 1 : found];
            samples.add(new ClusterLoad.Sample(
                    shard, COLLECTION, encoded[key], bounds[key], 0, measured / SAMPLES_PER_PERIOD));
        }
        return samples;
    }

    private void round() {
        List<ClusterLoad.Sample> samples = new ArrayList<>();
        int period = 0;
        for (List<ClusterLoad.Sample> taken : periods) {
            for (ClusterLoad.Sample each : taken) {
                samples.add(new ClusterLoad.Sample(
                        each.shard(), each.collection(), each.key(), each.bound(), period, each.rate()));
            }
            period++;
        }
        Map<ShardId, Long> bytes = new HashMap<>();
        table.chunks()
                .forEach(chunk ->
                        bytes.merge(chunk.owner(), keysIn(chunk.range()).count() * KEY_BYTES, Long::sum));
        ClusterState state = new ClusterState(
                shards,
                List.of(new ClusterState.Collection(table, bytes, 128 * KEY_BYTES, true, true, Set.of(), zones)));
        ClusterLoad load = new ClusterLoad(
                samples,
                Set.of(COLLECTION),
                unsampled,
                true,
                history.history((++step - coolingSteps) * STEP_MILLIS, Set.of(COLLECTION)),
                (_, part) -> OptionalLong.of(keysIn(part.range()).count() * KEY_BYTES));
        BalancerPolicy.Plan plan = BalancerPolicy.plan(state, load);
        assertThat(plan.moves().stream().map(BalancerPolicy.Move::from)).doesNotHaveDuplicates();
        assertThat(plan.moves().stream().map(BalancerPolicy.Move::to)).doesNotHaveDuplicates();
        history.record(state, load, plan, plan.moves(), step * STEP_MILLIS);
        for (BalancerPolicy.Move move : plan.moves()) {
            state = state.after(move);
        }
        table = state.collections().getFirst().table();
        moves.addAll(plan.moves());
        hotSpots = plan.hotSpots();
    }
}
