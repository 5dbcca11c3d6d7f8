package io.ostraka.server.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.replicaset.History;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SeenHistoriesTest {
    /** The only voter, a, at the time of its snapshot. */
    private static final History SNAPSHOT =
            History.NONE.followedBy(1, "g", 1, 10).withVoters(List.of("a"));

    private static final History CURRENT =
            SNAPSHOT.endingAt(20, 20).followedBy(2, "g", 2, 50).withVoters(List.of("a", "b", "c"));

    /** The snapshot has been started, and has reached the same term and index. */
    private static final History RESTARTED = SNAPSHOT.followedBy(3, "g", 2, 50);

    private static SeenHistories seen(History... histories) {
        SeenHistories seen = SeenHistories.none("shard0");
        for (History history : histories) {
            seen = seen.withHeld(history);
        }
        return seen;
    }

    @Test
    void equalTermsAndIndexesProveNothing() {
        assertThat(CURRENT.contains(SNAPSHOT)).isTrue();
        assertThat(CURRENT.hasDivergedFrom(RESTARTED)).isTrue();
        assertThat(CURRENT.holds(SNAPSHOT.last())).isTrue();
        assertThat(CURRENT.holds(RESTARTED.last())).isFalse();
        assertThat(RESTARTED.holds(new History.Write(1, 11))).isFalse();
    }

    @Test
    void anUncertainEndOrAForgottenEpochIsNoRivalAndNoProof() {
        History uncertain = SNAPSHOT.endingAt(10, 30).followedBy(4, "g", 5, 31);
        assertThat(uncertain.contains(SNAPSHOT.endingAt(25, 25))).isTrue();
        assertThat(uncertain.holds(new History.Write(1, 25))).isFalse();

        History old = CURRENT;
        for (int epoch = 10; epoch < 1_000; epoch++) {
            old = old.followedBy(epoch, "g", epoch, 100L * epoch);
        }
        assertThat(old.epochs()).hasSizeLessThanOrEqualTo(200);
        assertThat(old.contains(CURRENT)).isTrue();
        assertThat(old.holds(CURRENT.last())).isFalse();
    }

    @Test
    void anOlderStateNeverReplacesANewerOneThatAHostMayStillHave() {
        assertThat(seen(CURRENT, SNAPSHOT).standing()).containsExactly(CURRENT);
        assertThat(seen(SNAPSHOT, CURRENT).standing()).containsExactly(CURRENT);
        assertThat(seen(CURRENT)
                        .decide(Map.of("a", SNAPSHOT, "b", SNAPSHOT), Set.of())
                        .standing())
                .containsExactly(CURRENT);
    }

    @Test
    void aHistoryThatNoVoterHasAnyMoreGivesWayAndIsNotRevivedByMemory() {
        SeenHistories decided =
                seen(CURRENT).decide(Map.of("a", SNAPSHOT, "b", History.NONE, "c", History.NONE), Set.of());
        assertThat(decided.standing()).containsExactly(SNAPSHOT);
        assertThat(decided.withRemembered(CURRENT).standing()).containsExactly(SNAPSHOT);
        assertThat(decided.withHeld(CURRENT).standing()).containsExactly(CURRENT);
    }

    @Test
    void aMajorityOfTheVotersOfBothSidesDecides() {
        SeenHistories dispute = seen(CURRENT, RESTARTED);
        assertThat(dispute.decide(Map.of("a", RESTARTED, "b", CURRENT), Set.of())
                        .standing())
                .hasSize(2);
        assertThat(dispute.decide(Map.of("a", RESTARTED, "b", CURRENT, "c", SNAPSHOT), Set.of())
                        .standing())
                .hasSize(2);

        SeenHistories decided = dispute.decide(Map.of("a", RESTARTED, "b", CURRENT, "c", CURRENT), Set.of());
        assertThat(decided.standing()).containsExactly(CURRENT);
        assertThat(decided.withHeld(RESTARTED.endingAt(60, 60)).standing()).containsExactly(CURRENT);
    }

    @Test
    void aMajorityThatReturnsWinsOverAHistoryThatContinuedWithoutIt() {
        SeenHistories alone =
                seen(CURRENT, RESTARTED).decide(Map.of("a", RESTARTED, "b", History.NONE, "c", History.NONE), Set.of());
        assertThat(alone.standing()).containsExactly(RESTARTED);
        assertThat(alone.decide(Map.of("a", RESTARTED, "b", CURRENT, "c", CURRENT), Set.of())
                        .standing())
                .containsExactly(CURRENT);
    }

    @Test
    void aVoterThatKnowsOnlyAnUpperBoundOfItsEpochCounts() {
        History later = SNAPSHOT.endingAt(20, 20).withVoters(List.of("a", "b", "c"));
        Map<String, History> held = Map.of("a", RESTARTED, "b", later.endingAt(5, 22), "c", later);
        assertThat(seen(later, RESTARTED).decide(held, Set.of()).standing()).containsExactly(later);
    }

    @Test
    void aHistoryThatWasThoughtGoneStopsItsRivalOnceAMemberContinuesIt() {
        SeenHistories alone = seen(SNAPSHOT.endingAt(15, 15), RESTARTED).decide(Map.of("a", RESTARTED), Set.of());
        assertThat(alone.standing()).containsExactly(RESTARTED);
        assertThat(alone.withHeld(CURRENT).standing()).containsExactly(RESTARTED, CURRENT);
    }

    @Test
    void aRemovedHostHasNoSay() {
        History replaced = CURRENT.withVoters(List.of("b"));
        SeenHistories dispute = seen(replaced, RESTARTED);
        assertThat(dispute.decide(Map.of("a", RESTARTED, "b", replaced), Set.of())
                        .standing())
                .hasSize(2);
        assertThat(dispute.decide(Map.of("b", replaced), Set.of("a")).standing())
                .containsExactly(replaced);
    }

    @Test
    void theLatestForcedHistoryWinsOverAMajority() {
        History forced = RESTARTED.forced(100, List.of());
        Map<String, History> held = Map.of("a", forced, "b", CURRENT, "c", CURRENT);
        assertThat(seen(CURRENT, forced).decide(held, Set.of()).standing()).containsExactly(forced);
        assertThat(seen(forced, CURRENT).standing()).containsExactly(forced);
        assertThat(seen(forced, CURRENT, CURRENT.forced(101, List.of())).standing())
                .containsExactly(CURRENT.forced(101, List.of()));
    }

    @Test
    void onlyAnOperatorChoosesBetweenTwoRecoveries() {
        History first = CURRENT.followedBy(7, "h", 9, 5)
                .withVoters(List.of("a", "d", "e"))
                .forced(100, List.of(0L));
        History second =
                CURRENT.followedBy(8, "i", 9, 5).withVoters(List.of("b")).forced(200, List.of(0L));
        Map<String, History> held = Map.of("a", first, "d", first, "e", first, "b", second);

        SeenHistories dispute = seen(CURRENT, first, second).decide(held, Set.of());
        assertThat(dispute.standing()).containsExactly(first, second);

        History recoveredAgain = first.forced(300, List.of(0L, 100L));
        assertThat(dispute.withHeld(recoveredAgain).standing()).containsExactly(second, recoveredAgain);
        for (List<Long> overruled : List.of(List.of(0L, 100L, 200L), List.<Long>of())) {
            History chosen = first.forced(300, overruled);
            assertThat(dispute.withHeld(chosen).withHeld(second).standing()).containsExactly(chosen);
        }
    }
}
