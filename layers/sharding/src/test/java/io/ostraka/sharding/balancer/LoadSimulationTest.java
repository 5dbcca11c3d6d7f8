package io.ostraka.sharding.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntToDoubleFunction;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the balancer's policy on 100 shards with 1,000 operations per second each on average. */
@NullMarked
@Tag("long")
class LoadSimulationTest {

    private static final int QUIET_STEPS = 20;

    /** With 3% of noise, a shard above this load can be measured above the overload threshold of 1.15 for a whole window. */
    private static final double NEARLY_OVERLOADED = 1.10;

    private SimulatedCluster cluster = new SimulatedCluster(100, Seeds.fixed(1));

    /** Puts a fifth of the load on 2% of the keys. */
    private static IntToDoubleFunction hotFrom(int first) {
        return key -> key >= first && key < first + 2_000 ? 10.8 : 0.8;
    }

    private void settle(String name, IntToDoubleFunction rate) {
        double before = cluster.imbalance(rate);
        int moves = cluster.settle(rate);
        double settled = cluster.imbalance(rate);
        List<ShardId> nearlyOverloaded = cluster.loadedAbove(NEARLY_OVERLOADED, rate);
        int later = cluster.run(QUIET_STEPS, rate);
        System.out.printf(
                Locale.ROOT,
                "%s: busiest shard %.2f -> %.2f times the mean, %d moves, then %d; %.1f%% of the data moved so far%n",
                name,
                before,
                cluster.imbalance(rate),
                moves,
                later,
                100 * cluster.movedShare());
        assertThat(settled).isLessThan(1.25);
        assertThat(cluster.imbalance(rate)).isLessThanOrEqualTo(settled + 1e-9);
        // A late move must relieve such a shard, and must not create another one.
        assertThat(cluster.moves.subList(cluster.moves.size() - later, cluster.moves.size()))
                .allSatisfy(move -> {
                    assertThat(nearlyOverloaded).contains(move.from()).doesNotContain(move.to());
                });
        assertThat(cluster.loadedAbove(NEARLY_OVERLOADED, rate)).isSubsetOf(nearlyOverloaded);
    }

    @Test
    void staysQuietAfterRelievingANearlyOverloadedShardLate() {
        cluster = new SimulatedCluster(100, 3);
        settle("late relief", hotFrom(5_000));
        assertThat(cluster.run(QUIET_STEPS, hotFrom(5_000))).isZero();
    }

    @Test
    void leavesAUniformLoadAlone() {
        settle("uniform", _ -> 1);
        assertThat(cluster.moves).isEmpty();
    }

    /** The load of 1,000 tenants with 100 keys each follows Zipf's law. */
    @Test
    void spreadsAZipfLoad() {
        settle("Zipf", key -> 133.6 / (1 + Math.floorMod(key / 100 * 377, 1_000)));
    }

    @Test
    void spreadsTheLoadOfOneShardOverAll() {
        settle("one shard", key -> key < 1_000 ? 100 : 0);
    }

    @Test
    void followsAShiftingLoad() {
        for (int first : List.of(5_000, 6_000, 70_500)) {
            settle("shifting", hotFrom(first));
        }
    }

    @Test
    void findsOneLayoutForDayAndNight() {
        List<Integer> movesPerDay = new ArrayList<>();
        for (int day = 0; day < 4; day++) {
            movesPerDay.add(cluster.settle(hotFrom(5_000)) + cluster.settle(hotFrom(60_000)));
        }
        System.out.println("daily: moves per day " + movesPerDay);
        settle("day", hotFrom(5_000));
        assertThat(movesPerDay.getLast()).isZero();
        assertThat(cluster.imbalance(hotFrom(60_000))).isLessThan(1.25);
    }
}
