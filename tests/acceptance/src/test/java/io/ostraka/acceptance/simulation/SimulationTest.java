package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.acceptance.support.CheckedModeReport;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Thousands of short lives of a cluster: its programs as they are, on threads, a clock, a network and replica sets that a seed
 * rules. A failure names the seed, and {@code --seed} replays it exactly.
 */
class SimulationTest {
    /** Lives in one world, one after the other: making a world takes as long as three of them. */
    private static final int LIVES = 10;

    private static final int WORLDS = TestSize.of(1, 1, 4);
    private static final int WORLDS_LONG = TestSize.ofLong(12, 1_000);
    /** Until it must have been found; mostly it is in the first few. */
    private static final int WORLDS_OF_A_MUTANT = 100;

    private static final int WORLDS_OF_A_RARE_MUTANT = 1_000;
    private static final int WORLDS_OF_CHANGES = TestSize.ofLong(3, 10);
    private static final int WORLDS_OF_MOVED_DATABASES = TestSize.of(1, 2, 5);

    /** The runs per world of the slowest scenarios. */
    private static final int SLOW_RUNS = TestSize.of(4, LIVES);

    private static final double LOSES = 0.02;
    private static final double DELAYS = 0.05;

    private int shards = 2;
    private int runsPerWorld = LIVES;
    private final AtomicInteger commits = new AtomicInteger();
    private final AtomicInteger moves = new AtomicInteger();
    private final AtomicInteger reshardings = new AtomicInteger();
    private final AtomicInteger lives = new AtomicInteger();
    private final AtomicLong steps = new AtomicLong();

    /** One of the lives in a world. */
    @FunctionalInterface
    private interface Life {
        void live(World world, long seed, int number);
    }

    @Test
    @Tag("scaled")
    void whatIsAcknowledgedIsThereOnce() throws IOException {
        run(WORLDS, this::write);
    }

    /** Nobody waits for ever, whoever steps down between which two steps. */
    @Test
    @Tag("long")
    void everyChangeOfACollectionEnds() throws IOException {
        run(WORLDS_OF_CHANGES, this::change);
    }

    /** The same in a few lives, each of which once ended with something lost or left. */
    @ParameterizedTest
    @MethodSource("regressionSeeds")
    @Tag("scaled")
    void changesOfACollectionLeaveNothingBehind(long seed) {
        live(seed, Mutant.NONE, this::change);
        assertThat(lives).hasValue(LIVES);
    }

    static LongStream regressionSeeds() {
        return LongStream.of(14_279_319_669_316L, 14_906_741_712_077L, 16_240_097_880_967L)
                .limit(TestSize.of(1, 3));
    }

    /** What is written to a new collection is there, also if its database gets another primary shard in that moment. */
    @Test
    @Tag("long")
    void collectionsMadeWhileTheirDatabaseMovesStay() throws IOException {
        runsPerWorld = SLOW_RUNS;
        run(WORLDS_OF_MOVED_DATABASES, this::moveDatabase);
    }

    @Test
    @Tag("long")
    void acknowledgedWritesSurviveManySeeds() throws IOException {
        run(WORLDS_LONG, this::write);
    }

    @Test
    @Tag("scaled")
    void transactionsAcrossShardsAreAtomicAndIsolated() throws IOException {
        runTransactions(Integer.getInteger("simulation.worlds", TestSize.of(1, 1, 2)));
    }

    @Test
    @Tag("scaled")
    void readsSeeAcknowledgedWritesAndWholeCommitsUnderWrongClocksAndStalls() throws IOException {
        shards = 3;
        run(Integer.getInteger("simulation.worlds", TestSize.of(1, 8, 200)), (world, seed, number) -> {
            new RecentWrites(world, seed, "recent" + number).run();
            lives.incrementAndGet();
        });
    }

    @Test
    @Tag("long")
    void aSeedReplaysExactly() {
        runsPerWorld = SLOW_RUNS;
        shards = 3;
        for (long seed = 1; seed <= Integer.getInteger("simulation.worlds", TestSize.ofLong(3, 20)); seed++) {
            Life life = List.<Life>of(this::change, this::transact, this::write).get((int) seed % 3);
            live(seed, Mutant.NONE, life);
            long first = steps.getAndSet(0);
            live(seed, Mutant.NONE, life);
            assertThat(steps.getAndSet(0)).as("seed %d", seed).isEqualTo(first);
        }
    }

    /** With this seed, an upsert inserts outside its filter's chunk, and is retried after that chunk has migrated. */
    @Test
    @Tag("long")
    void aRetriedUpsertThatChangesTheShardKeyInsertsOnce() {
        shards = 3;
        live(8_094_949_617_074L, Mutant.NONE, this::transact);
        assertThat(lives).hasValue(LIVES);
    }

    @Test
    @Tag("long")
    void transactionsAcrossShardsSurviveManySeeds() throws IOException {
        runTransactions(WORLDS_LONG);
    }

    @Test
    @Tag("scaled")
    void aGlobalIndexStaysExact() throws IOException {
        runsPerWorld = SLOW_RUNS;
        shards = 3;
        run(Integer.getInteger("simulation.worlds", TestSize.of(1, 4, 200)), (world, seed, number) -> {
            new GlobalIndexScenario(world, seed, number).run();
            lives.incrementAndGet();
        });
    }

    @Test
    @Tag("scaled")
    void anIdStaysUnique() throws IOException {
        runsPerWorld = SLOW_RUNS;
        shards = 3;
        run(Integer.getInteger("simulation.worlds", TestSize.of(1, 4, 200)), (world, seed, number) -> {
            new UniqueIdsScenario(world, seed, number).run();
            lives.incrementAndGet();
        });
    }

    @Test
    @Tag("scaled")
    void concurrentMigrationsLoseNothing() throws IOException {
        runsPerWorld = SLOW_RUNS;
        shards = 3;
        AtomicLong peak = new AtomicLong();
        run(Integer.getInteger("simulation.worlds", TestSize.of(1, 3, 20)), (world, seed, number) -> {
            peak.accumulateAndGet(new DrainScenario(world, seed, "drained" + number).run(), Math::max);
            lives.incrementAndGet();
        });
        assertThat(peak).hasValueBetween(2, 4);
    }

    private void runTransactions(int worlds) throws IOException {
        shards = 3;
        run(worlds, this::transact);
        System.out.println(commits + " commits");
        assertThat(commits).hasValueGreaterThan(lives.get());
    }

    @Test
    @Tag("scaled")
    void aParticipantThatAbortsWithoutADecisionIsDetected() throws IOException {
        shards = 3;
        assertThat(firstFailure(WORLDS_OF_A_MUTANT, Mutant.ABORTS_PREPARED, this::transact)
                        .orElseThrow())
                .hasStackTraceContaining(TransactionScenario.ANOMALY);
    }

    private void transact(World world, long seed, int number) {
        commits.addAndGet(new TransactionScenario(world, seed, number).run());
        lives.incrementAndGet();
    }

    private void write(World world, long seed, int number) {
        Scenario scenario = new Scenario(world, seed, "c" + number);
        scenario.run();
        int unused = moves.addAndGet(scenario.changes().moves())
                + reshardings.addAndGet(scenario.changes().reshardings())
                + lives.incrementAndGet();
    }

    private void change(World world, long seed, int number) {
        new ChangesScenario(world, seed, "changed" + number).run();
        int unused = lives.incrementAndGet();
    }

    private void moveDatabase(World world, long seed, int number) {
        new PrimaryScenario(world, seed, "moved" + number).run();
        int unused = lives.incrementAndGet();
    }

    private void run(int worlds, Life life) throws IOException {
        Optional<AssertionError> failure = firstFailure(worlds, Mutant.NONE, life);
        System.out.println(lives + " lives, " + moves + " moves, " + reshardings + " reshardings, " + steps + " steps");
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    /** Shows that the lives above can fail. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {
                "NONE",
                "ABORTS_PREPARED",
                "FOLLOWS_FROM_A_NEW_TIME",
                "OPLOG_READ_CACHES_MISSES",
                "STREAM_MISSES_RECIPIENT",
                "RESHARDING_FORGETS_FORMER_OWNER",
                "RESHARDING_OMITS_DEFERRED_SESSIONS",
                "RESHARDING_OMITS_LATE_SESSIONS",
                "RESHARDING_OMITS_LATER_TXN_NUMBERS",
                "MIGRATION_SKIPS_CHANGED_SESSIONS"
            })
    @Tag("long")
    void aMutantIsFound(Mutant mutant) throws IOException {
        Optional<AssertionError> failure = firstFailure(WORLDS_OF_A_MUTANT, mutant, this::write);
        System.out.println(mutant + ": " + lives + " lives, then " + failure.map(Throwable::getMessage));
        assertThat(failure).as("%s lived %s lives", mutant, lives).isPresent();
    }

    /** This mutant fails in few worlds, so finding it takes minutes. */
    @Test
    @Tag("long")
    void aRareMutantIsFound() throws IOException {
        Mutant mutant = Mutant.FOLLOWS_FROM_A_NEW_TIME;
        assertThat(firstFailure(WORLDS_OF_A_RARE_MUTANT, mutant, this::write)).isPresent();
    }

    private Optional<AssertionError> firstFailure(int worlds, Mutant mutant, Life life) throws IOException {
        long first = TestSize.seed(100);
        int number = Seeds.given().isPresent() && mutant == Mutant.NONE ? 1 : worlds;
        // Parallel worlds would contend for the JVM's shared locks, which changes the order of their threads.
        for (int i = 0; i < number; i++) {
            try {
                live(first + i, mutant, life);
            } catch (AssertionError failed) {
                if (mutant == Mutant.NONE) {
                    Seeds.failed(first + i);
                }
                return Optional.of(failed);
            } finally {
                // A mutant can also break the invariants of the checked mode.
                if (mutant != Mutant.NONE) {
                    var _ = CheckedModeReport.take();
                }
            }
        }
        return Optional.empty();
    }

    private void live(long seed, Mutant mutant, Life life) {
        Random random = new Random(seed);
        Scheduler scheduler = new Scheduler(random.nextLong());
        LossyNetwork network =
                new LossyNetwork(scheduler, random.nextLong(), random.nextDouble(LOSES), random.nextDouble(DELAYS));
        network.heal();
        // A cache shared between worlds would let one block on the other while its clock runs ahead.
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world = new World(scheduler, random, network, folder.path(), resources, mutant, shards)) {
                    for (int i = 0; i < runsPerWorld; i++) {
                        try {
                            life.live(world, random.nextLong(), i);
                        } catch (RuntimeException | Error e) {
                            if (mutant == Mutant.NONE) {
                                world.tellStory();
                            }
                            throw new AssertionError(
                                    "life " + i + " of seed " + seed + ", "
                                            + world.failures().summary() + ", " + world.owned(),
                                    e);
                        }
                    }
                }
            });
        }
        long unused = steps.addAndGet(scheduler.steps());
    }
}
