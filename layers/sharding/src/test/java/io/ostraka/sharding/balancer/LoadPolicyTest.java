package io.ostraka.sharding.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class LoadPolicyTest {
    private static final ShardId FIRST = new ShardId("s0");
    private static final ShardId SECOND = new ShardId("s1");
    private static final ShardId THIRD = new ShardId("s2");

    private final SimulatedCluster cluster = new SimulatedCluster(3, 1);

    private static double hotRange(int key) {
        return key >= 110 && key < 170 ? 10 : 0;
    }

    @Test
    void spreadsOnlyTheHotKeysAndReturnsThemWhenCool() {
        cluster.coolingSteps = 5;
        assertThat(cluster.run(8, LoadPolicyTest::hotRange)).isBetween(2, 4);
        assertThat(cluster.imbalance(LoadPolicyTest::hotRange)).isLessThan(1.15);
        assertThat(cluster.movedShare() * cluster.keys).isLessThan(45);
        assertThat(cluster.run(10, LoadPolicyTest::hotRange)).isZero();
        cluster.run(15, _ -> 0);
        assertThat(cluster.imbalance(LoadPolicyTest::hotRange)).isEqualTo(3);
    }

    @Test
    void ignoresBurstsAndLightLoad() {
        cluster.run(3, key -> 100 * hotRange(key));
        cluster.run(8, key -> hotRange(key) / 20);
        assertThat(cluster.moves).isEmpty();
    }

    @Test
    void burstDoesNotInflateALastingLoad() {
        cluster.run(1, key -> key >= 500 && key < 900 ? 5 : hotRange(key));
        cluster.run(10, LoadPolicyTest::hotRange);
        assertThat(cluster.moves).extracting(BalancerPolicy.Move::from).containsOnly(FIRST);
    }

    @Test
    void reportsOneHotKey() {
        assertThat(cluster.run(6, key -> key == 7 ? 900 : 0)).isZero();
        assertThat(cluster.hotSpots).extracting(HotSpot::reason).containsExactly("hotValue");
    }

    @Test
    void burstAcrossTwoPeriodsDoesNotMoveOneHotKey() {
        cluster.run(2, key -> key == 7 ? 900 : key >= 100 && key < 900 ? 1 : 0);
        assertThat(cluster.run(6, key -> key == 7 ? 900 : 0)).isZero();
    }

    @Test
    void separatesTwoHotKeys() {
        assertThat(cluster.run(12, key -> key == 7 || key == 8 ? 900 : 0)).isOne();
    }

    @Test
    void reportsARisingKey() {
        IntStream.range(290, 300).forEach(now -> cluster.run(1, key -> key / 10 == now ? 90 : 0));
        assertThat(cluster.moves).isEmpty();
        assertThat(cluster.hotSpots).extracting(HotSpot::reason).containsExactly("monotonicKey");
    }

    @Test
    void rejectsAMoveThatDoesNotPayOff() {
        assertThat(cluster.run(4, key -> key < 1_000 ? 0.1 : 0)).isZero();
        assertThat(cluster.hotSpots).extracting(HotSpot::reason).containsExactly("tooCostly");
    }

    @Test
    void avoidsAShardThatIsBusyWithOtherCollections() {
        cluster.unshardedRates.put(SECOND, 400.0);
        assertOnlyTheThirdShardReceives();
    }

    @Test
    void balancesTheOtherShardsWhileOneIsUnsampled() {
        cluster.unsampled = Set.of(SECOND);
        assertOnlyTheThirdShardReceives();
    }

    @Test
    void returnsCooledRangesOnceAllShardsAreSampledAgain() {
        cluster.coolingSteps = 5;
        cluster.run(8, LoadPolicyTest::hotRange);
        cluster.unsampled = Set.of(SECOND);
        assertThat(cluster.run(15, _ -> 0)).isZero();
        cluster.unsampled = Set.of();
        assertHotKeysReturn();
    }

    @Test
    void remembersAHotRangeAfterAPauseLongerThanTheCoolingTime() {
        cluster.run(8, LoadPolicyTest::hotRange);
        cluster.coolingSteps = 0;
        cluster.run(1, LoadPolicyTest::hotRange);
        assertHotKeysReturn();
    }

    @Test
    void returnsARangeThatWasSplitAfterItsMove() {
        cluster.run(8, LoadPolicyTest::hotRange);
        for (int key = 110; key < 170; key += 15) {
            KeyRange range = cluster.range(key, key + 1);
            ShardId owner = cluster.table.chunkOf(range.min()).owner();
            cluster.table = cluster.table.with(
                    List.of(new Chunk(range, owner, cluster.table.highest().asLong() + 1)));
        }
        assertHotKeysReturn();
    }

    private void assertHotKeysReturn() {
        cluster.coolingSteps = 5;
        cluster.run(25, _ -> 0);
        assertThat(cluster.imbalance(LoadPolicyTest::hotRange)).isEqualTo(3);
    }

    @Test
    void avoidsAFullDisk() {
        cluster.shards.set(1, new ClusterState.Shard(SECOND, false, Set.of(), 1 << 20, 1, false));
        assertOnlyTheThirdShardReceives();
    }

    @Test
    void staysWithinAZone() {
        cluster.shards.set(0, new ClusterState.Shard(FIRST, false, Set.of("z")));
        cluster.shards.set(2, new ClusterState.Shard(THIRD, false, Set.of("z")));
        cluster.zones.add(new Zone(cluster.range(100, 200), "z"));
        assertOnlyTheThirdShardReceives();
    }

    @Test
    void drainsFirst() {
        cluster.shards.set(1, new ClusterState.Shard(SECOND, true, Set.of()));
        assertOnlyTheThirdShardReceives();
        assertThat(cluster.table.chunksOf(SECOND)).isZero();
    }

    private void assertOnlyTheThirdShardReceives() {
        cluster.run(14, LoadPolicyTest::hotRange);
        assertThat(cluster.moves)
                .filteredOn(move -> move.reason() == BalancerPolicy.Reason.LOAD)
                .extracting(BalancerPolicy.Move::to)
                .containsOnly(THIRD);
        assertThat(cluster.run(6, LoadPolicyTest::hotRange)).isZero();
    }
}
