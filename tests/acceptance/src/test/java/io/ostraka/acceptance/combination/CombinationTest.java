package io.ostraka.acceptance.combination;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.simulation.Mutant;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs generated combinations of features. A failure reports its seed and the shortest commands that were found to repeat it. */
class CombinationTest {
    private static final List<Action> REAL_ONLY = List.of(
            ShapeActions.CHANGE_SEARCH_INDEX,
            UndoActions.UNDO,
            UndoActions.UNDO_LINE,
            UndoActions.UNDO_DROP,
            MaintenanceActions.RESYNC,
            MaintenanceActions.CONFIG_OUTAGE,
            MaintenanceActions.BACK_UP);
    private static final Setup.Cleanup PROMPT_CLEANUP = new Setup.Cleanup(2, 1);
    private static final Duration MAX_SHRINKING = Duration.ofMinutes(TestSize.of(1, 4));
    private static final int MAX_MUTANT_SEEDS = 150;

    private static final Set<String> MAIN_COMMANDS = Set.of(
            "shardCollection",
            "moveChunk",
            "movePrimary",
            "moveCollection",
            "moveTenant",
            "reshardCollection",
            "removeShard",
            "createIndexes",
            "createSearchIndexes");

    /** A refused command changes nothing. The long suite repeats its actions until every command has succeeded. */
    private static boolean mustSucceed(String command) {
        return TestSize.of(0, 1) == 1 || MAIN_COMMANDS.contains(command);
    }

    @Test
    @Tag("scaled")
    void everyActionAgreesWithTheModelInTheSimulation() {
        Setup setup = new Setup(Seeds.fixed(1), 0, Setup.Scale.SMALL, PROMPT_CLEANUP, true, 0);
        List<Action> actions = Action.all().stream()
                .filter(action -> !REAL_ONLY.contains(action))
                .toList();
        assertPasses(setup, Run.cover(setup, actions, CombinationTest::mustSucceed));
    }

    @Test
    @Tag("scaled")
    void everyMemberAndABackupAgreeWithTheModel() {
        Setup setup = new Setup(Seeds.fixed(1), 3, Setup.Scale.SMALL, PROMPT_CLEANUP, true, 0);
        List<Action> actions =
                Stream.concat(REAL_ONLY.stream(), Stream.of(ChunkActions.MOVE)).toList();
        assertPasses(setup, Run.cover(setup, actions, CombinationTest::mustSucceed));
    }

    @Test
    void aReplicaSetAgreesWithTheModelBeforeAndAfterItBecomesAShard() {
        Setup setup = new Setup(Seeds.fixed(1), 0, Setup.Scale.SMALL, new Setup.Cleanup(0, 300), true, 8);
        List<Action> actions = List.of(KeyActions.SHARD, ChunkActions.MOVE, WriteActions.MIXED);
        assertPasses(setup, Run.cover(setup, actions, CombinationTest::mustSucceed));
    }

    /** The property {@code combination.minutes} sets how long new seeds start. A given seed runs alone by default. */
    @Test
    @Tag("long")
    void freshSeedsAgreeWithTheModel() {
        long first = TestSize.seed(0);
        int minutes = Integer.getInteger("combination.minutes", Seeds.given().isPresent() ? 0 : TestSize.ofLong(5, 60));
        long end = System.nanoTime() + Duration.ofMinutes(minutes).toNanos();
        long seed = first;
        do {
            Setup setup = Setup.draw(seed++);
            System.out.println(setup);
            assertPasses(setup, Run.generate(setup, Mutant.NONE));
        } while (System.nanoTime() - end < 0);
    }

    @Test
    @Tag("long")
    void anOplogReadThatHidesDocumentsIsFoundAndShrunk() {
        Mutant mutant = Mutant.OPLOG_READ_CACHES_MISSES;
        long first = TestSize.seed(0);
        for (long seed = first; seed < first + MAX_MUTANT_SEEDS; seed++) {
            Setup setup = new Setup(seed, 0, Setup.Scale.SMALL, PROMPT_CLEANUP, true, 0);
            Run.Outcome outcome = Run.generate(setup, mutant);
            if (outcome.failure().isPresent()) {
                Run.Outcome shrunk = shrink(setup, mutant, outcome);
                System.out.println(setup + "\n" + shrunk.transcript());
                assertThat(shrunk.steps().size())
                        .as("%s", setup)
                        .isLessThan(outcome.steps().size());
                assertPasses(setup, Run.replay(setup, Mutant.NONE, shrunk.steps()));
                return;
            }
        }
        throw new AssertionError("No seed from " + first + " found the mutant");
    }

    @Test
    @Tag("long")
    void aChangeStreamThatMissesANewOwnerIsFound() {
        for (long seed = 1; seed <= MAX_MUTANT_SEEDS; seed++) {
            Setup setup = new Setup(seed, 0, Setup.Scale.SMALL, PROMPT_CLEANUP, true, 0);
            Run.Outcome outcome = Run.replay(setup, Mutant.STREAM_MISSES_RECIPIENT, migrations(seed));
            if (outcome.failure().isPresent()) {
                System.out.println(
                        setup + " found the mutant after " + outcome.steps().size() + " steps");
                assertThat(outcome.failure().get()).as("%s", setup).hasStackTraceContaining("The change stream");
                assertPasses(setup, Run.replay(setup, Mutant.NONE, outcome.steps()));
                return;
            }
        }
        throw new AssertionError("No seed found the mutant");
    }

    /** Returns steps that shard a collection, and then move its chunks between writes. */
    private static List<Step> migrations(long seed) {
        Random random = Setup.randomOf(seed);
        List<Action> actions = new ArrayList<>(List.of(ShapeActions.CREATE, KeyActions.SHARD));
        for (int i = 0; i < 4; i++) {
            actions.addAll(List.of(ChunkActions.MOVE, WriteActions.MIXED));
        }
        return actions.stream()
                .map(action -> new Step(action, Slot.ALL.getFirst(), random.nextLong()))
                .toList();
    }

    private static void assertPasses(Setup setup, Run.Outcome outcome) {
        if (outcome.failure().isPresent()) {
            Seeds.failed(setup.seed());
            Run.Outcome shrunk = shrink(setup, Mutant.NONE, outcome);
            throw new AssertionError(
                    setup + " failed after " + outcome.steps().size() + " steps. These commands fail too:\n"
                            + shrunk.transcript(),
                    shrunk.failure().orElseThrow());
        }
    }

    /** Returns the shortest failing run, because one on real replica sets may not fail again. */
    private static Run.Outcome shrink(Setup setup, Mutant mutant, Run.Outcome original) {
        long end = System.nanoTime() + MAX_SHRINKING.toNanos();
        return Shrinker.shrink(
                original,
                Run.Outcome::steps,
                steps -> Optional.of(steps)
                        .filter(_ -> System.nanoTime() - end < 0)
                        .map(shorter -> Run.replay(setup, mutant, shorter))
                        .filter(outcome -> outcome.failsLike(original)));
    }
}
