package io.ostraka.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.MemberCopy.Condition;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.server.recovery.RecoveryPlan.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The hosts a and b are in dc1, and c, d and r in dc2. A letter stands for the member on that host. */
@NullMarked
class RecoveryPlannerTest {
    private static final Map<String, String> LOCALITIES =
            Map.of("a:10", "dc1", "b:10", "dc1", "c:10", "dc2", "d:10", "dc2", "r:10", "dc2");
    private static final List<String> SETS = List.of("config", "shard0");

    private final Map<String, MemberCopy> copies = new HashMap<>();
    private final Set<String> answering = new HashSet<>();
    private final Map<String, String> errors = new HashMap<>();
    private String voters = "abcd";
    private String nonVoters = "";
    private String group = "first";
    private List<String> superseded = List.of();
    private List<String> rivals = List.of();
    private MemberState state = MemberState.SECONDARY;

    private static List<String> members(String set, String hosts) {
        return hosts.chars()
                .mapToObj(host -> (char) host + ":" + (11 + SETS.indexOf(set)))
                .toList();
    }

    /** Adds a host with a member of both replica sets. */
    private void runs(String host, long term, long index, Condition... conditions) {
        answering.add(host + ":10");
        for (String set : SETS) {
            List<MemberCopy.Entry> entries = new ArrayList<>();
            members(set, voters).forEach(member -> entries.add(new MemberCopy.Entry(member, true)));
            members(set, nonVoters).forEach(member -> entries.add(new MemberCopy.Entry(member, false)));
            String address = members(set, host).getFirst();
            boolean empty = List.of(conditions).contains(Condition.EMPTY);
            answering.add(address);
            copies.put(
                    address,
                    new MemberCopy(
                            set,
                            state,
                            empty ? "" : group,
                            superseded,
                            empty ? null : new MemberCopy.LogEnd(term, index),
                            index,
                            entries,
                            members(set, voters),
                            true,
                            Set.of(conditions),
                            rivals,
                            null));
        }
    }

    private RecoveryPlan plan(String... lost) {
        List<Survey.ReplicaSet> sets = List.of(
                new Survey.ReplicaSet("config", true, null, members("config", voters)),
                new Survey.ReplicaSet("shard0", false, "shard0", members("shard0", voters)));
        return RecoveryPlanner.plan(new Survey(sets, LOCALITIES, copies, answering, errors), List.of(lost));
    }

    @Test
    void halfOfTheVotersLoseNothingAndTheShardsComeFirst() {
        runs("c", 2, 90);
        runs("d", 3, 80);

        assertThat(plan("dc1"))
                .isEqualTo(new RecoveryPlan(
                        List.of(
                                new Step(
                                        "shard0",
                                        "d:12",
                                        List.of("c:12", "d:12"),
                                        List.of("a:12", "b:12"),
                                        80,
                                        false,
                                        false),
                                new Step(
                                        "config",
                                        "d:11",
                                        List.of("c:11", "d:11"),
                                        List.of("a:11", "b:11"),
                                        80,
                                        false,
                                        false)),
                        List.of("dc1"),
                        List.of(),
                        List.of()));
        assertThat(plan()).isEqualTo(plan("a:10", "B:10"));
    }

    @Test
    void writesMayBeLostIfAMajorityHasNoLogLeft() {
        runs("c", 1, 5);
        runs("d", 0, 0, Condition.EMPTY);

        assertThat(plan("dc1").steps())
                .hasSize(2)
                .allMatch(step -> step.mayLoseWrites() && step.survivors().size() == 2);
        assertThat(plan("dc1").refusals()).isEmpty();
    }

    @Test
    void anOlderCopyOfASurvivorDoesNotCountAsItsLog() {
        runs("c", 1, 5);
        runs("d", 1, 4, Condition.OUTDATED);
        assertThat(plan("dc1").steps()).hasSize(2).allMatch(Step::mayLoseWrites);
    }

    @Test
    void aSurvivorThatLacksASeenWriteLosesWrites() {
        runs("c", 1, 5, Condition.OUTDATED);
        runs("d", 1, 4, Condition.OUTDATED);

        assertThat(plan("dc1").steps()).hasSize(2).allMatch(Step::mayLoseWrites);
    }

    @Test
    void aReachableMajorityIsLeftAloneEvenWithoutAPrimary() {
        voters = "acd";
        runs("c", 1, 5);
        runs("d", 1, 5);

        assertThat(plan("dc1").steps()).isEmpty();
    }

    @Test
    void aPrimaryThatHasNotSteppedDownYetIsNoMajority() {
        runs("c", 1, 5);
        state = MemberState.PRIMARY;
        runs("d", 1, 5);

        assertThat(plan("dc1").steps()).map(Step::source).containsExactly("d:12", "d:11");
    }

    @Test
    void aMemberWithoutAVoteIsNoPartOfAMajorityButCanBeTheSource() {
        voters = "abc";
        nonVoters = "r";
        runs("c", 1, 5);
        assertThat(plan("dc1").refusals()).isEmpty();

        runs("r", 1, 5);
        assertThat(plan("dc1").steps().getFirst())
                .isEqualTo(
                        new Step("shard0", "c:12", List.of("c:12", "r:12"), List.of("a:12", "b:12"), 5, true, false));

        runs("r", 1, 6);
        assertThat(plan("dc1").steps()).map(Step::source).containsExactly("r:12", "r:11");
    }

    @Test
    void everySilentVoterMustBeNamedAndNothingNamedMayAnswer() {
        runs("c", 1, 5);

        assertThat(plan().silent()).containsExactly("d:10", "dc1");
        assertThat(plan("dc1").refusals()).singleElement().asString().contains("No reply came from d:10");
        assertThat(plan("dc1", "dc2").refusals())
                .singleElement()
                .asString()
                .contains("c:10 is named as lost, but it answers");
        assertThat(plan("dc1", "d:10").refusals()).isEmpty();
        assertThatThrownBy(() -> plan("dc3")).hasMessageContaining("'dc3' is no locality");
    }

    @Test
    void aSilentMemberOfARunningHostIsNamedByItsOwnAddress() {
        runs("c", 1, 5);
        runs("d", 1, 5);
        copies.remove("d:12");
        answering.remove("d:12");

        assertThat(plan().silent()).containsExactly("d:12", "dc1");
        assertThat(plan("dc1", "d:12").refusals()).isEmpty();

        errors.put("d:12", "it runs an earlier release");
        assertThat(plan().refusals()).singleElement().asString().contains("d:12 runs, but cannot take part");
    }

    @Test
    void aLockedSurvivorIsRefusedBeforeAnythingChanges() {
        runs("c", 1, 5, Condition.LOCKED);

        assertThat(plan().refusals()).hasSize(2).allMatch(reason -> reason.contains("fsyncUnlock"));
    }

    @Test
    void aRepetitionIgnoresASurvivorThatIsStillInTheReplacedGroup() {
        runs("c", 9, 99);
        voters = "d";
        group = "second";
        superseded = List.of("first");
        runs("d", 1, 1);

        assertThat(plan("dc1")).isEqualTo(new RecoveryPlan(List.of(), List.of(), List.of(), List.of()));
    }

    @Test
    void aShardWithoutASurvivorIsNamedAndTheRestIsRecovered() {
        voters = "abc";
        runs("c", 1, 5);
        copies.remove("c:12");

        assertThat(plan("dc1").withoutSurvivor()).containsExactly("shard0");
        assertThat(plan("dc1").steps()).map(Step::replicaSet).containsExactly("config");
    }

    @Test
    void aDisputeEndsOnlyOnceTheOtherCopyIsStopped() {
        voters = "c";
        state = MemberState.PRIMARY;
        rivals = List.of("a:10");
        runs("c", 1, 5, Condition.OUTDATED, Condition.DISPUTED);
        assertThat(plan("dc1").steps()).hasSize(2).allMatch(Step::endsDispute);
        assertThat(plan("dc1").refusals()).isEmpty();
        assertThat(plan("b:10").refusals()).singleElement().asString().contains("No reply came from dc1");

        voters = "a";
        group = "other";
        rivals = List.of("c:10");
        runs("a", 1, 5, Condition.OUTDATED, Condition.DISPUTED);
        assertThat(plan("b:10").refusals())
                .hasSize(2)
                .allMatch(reason -> reason.startsWith("Separately recovered copies"));
    }

    @Test
    void aRecentLossIsCheckedWhicheverHostsAreNamed() {
        voters = "c";
        runs("c", 1, 5);
        Survey survey = new Survey(List.of(), LOCALITIES, copies, answering, errors);
        MemberCopy primary = Objects.requireNonNull(copies.get("c:12"));
        RecoveryRecord loss = new RecoveryRecord(5, 0, List.of("a:12", "b:12"), true, null, false);
        long later = Duration.ofDays(2).toMillis();

        assertThat(survey.mustCheck(loss, primary, Set.of("d:10"), 1_000)).isTrue();
        assertThat(survey.mustCheck(loss, primary, Set.of("d:10"), later)).isFalse();
        assertThat(survey.mustCheck(loss, primary, Set.of("a:10"), later)).isTrue();
    }
}
