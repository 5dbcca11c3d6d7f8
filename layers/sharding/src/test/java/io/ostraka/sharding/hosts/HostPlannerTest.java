package io.ostraka.sharding.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.sharding.hosts.LocalityLoss.Outcome;
import io.ostraka.sharding.hosts.SimulatedHosts.Machine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostPlannerTest {
    private static final int REPLACEMENT = SimulatedHosts.REPLACE_AFTER_TICKS;

    private final SimulatedHosts cluster = new SimulatedHosts();

    private List<Integer> voters() {
        return cluster.sets.values().stream()
                .filter(ManagedSet::isLive)
                .map(set -> cluster.working(set.name()).size())
                .distinct()
                .toList();
    }

    private String command(String code) {
        return cluster.listed().getList("problems", Document.class).stream()
                .filter(problem -> problem.get("code").equals(code))
                .findFirst()
                .orElseThrow()
                .getString("command");
    }

    @Test
    void theRemovalOfALostHostIsOfferedOnlyIfItCanComplete() {
        Machine lost = cluster.start(3).getLast();
        lost.running = false;
        cluster.run(REPLACEMENT / 2);
        assertThat(command("hostAway")).doesNotContain("removeHost");

        lost.row = lost.row.with(HostRow.State.DRAINING);
        assertThat(command("hostRemovalBlocked")).contains("removeHost", "\"cancel\": true");

        lost.row = lost.row.with(HostRow.State.ACTIVE);
        var _ = cluster.add("", List.of(), 1);
        cluster.run(2);
        assertThat(command("hostAway")).contains("removeHost");
    }

    @Test
    void replicaSetsHaveOneVoterUntilThereAreThreeHosts() {
        cluster.start(2);
        assertThat(voters()).containsExactly(1);
        assertThat(cluster.problems()).containsExactly("tooFewCopies");
        assertThat(cluster.listed()).containsEntry("survivesHostLoss", false);

        cluster.start(1);
        assertThat(voters()).containsExactly(3);
        assertThat(cluster.listed()).containsEntry("survivesHostLoss", true).containsEntry("settled", true);
        assertThat(cluster.shards.keySet().stream()
                        .map(set -> cluster.machineOf(cluster.primary(set).orElseThrow())))
                .hasSize(3)
                .doesNotHaveDuplicates();
    }

    @Test
    void aReplacementTakesOverTheMembersAndAddsNoShard() {
        cluster.start(3).getLast().running = false;
        Machine replacement = cluster.start(1).getFirst();
        assertThat(cluster.shards).hasSize(3);
        assertThat(replacement.copies).hasSize(4);
        assertThat(voters()).containsExactly(3);
    }

    @Test
    void aHostThatReturnsInTimeKeepsItsMembers() {
        Machine machine = cluster.start(5).getLast();
        int steps = cluster.steps();
        machine.running = false;
        cluster.run(REPLACEMENT - 2);
        machine.running = true;
        cluster.settle();
        assertThat(cluster.steps()).isEqualTo(steps);
    }

    @Test
    void aRepairIsCancelledIfTheMemberReturnsFirst() {
        Machine machine = cluster.start(5).getLast();
        Map<String, List<String>> before = new HashMap<>();
        cluster.sets.forEach((name, set) -> before.put(name, set.members()));
        machine.running = false;
        while (cluster.sets.values().stream().allMatch(set -> set.step() == null)) {
            cluster.run(1);
        }
        machine.running = true;
        cluster.settle();
        cluster.sets.forEach((name, set) -> assertThat(set.members()).isEqualTo(before.get(name)));
    }

    @Test
    void aRepairLeavesAFullDiskAndATakenPort() {
        cluster.start(3).getLast().running = false;
        Machine small = cluster.add("", List.of(), 0);
        small.spareBytes = SimulatedHosts.COPY_BYTES;
        cluster.run(2 * REPLACEMENT);
        assertThat(small.copies).isEmpty();

        small.spareBytes *= 2;
        cluster.run(1);
        assertThat(small.copies).isNotEmpty();
        small.spareBytes = 0;
        Machine other = cluster.add("", List.of(), 0);
        cluster.run(1);
        other.taken = HostRow.memberAddresses(other.row.address()).subList(0, 1);
        cluster.settle();
        assertThat(small.copies).isEmpty();
        assertThat(voters()).containsExactly(3);
        assertThat(cluster.problems()).contains("hostDiskFull");
    }

    @Test
    void aShardWithoutAnyCopyIsReportedAndNotRecreated() {
        Machine wiped = cluster.start(2).getLast();
        wiped.wipe();
        cluster.settle();
        assertThat(wiped.copies).isEmpty();
        assertThat(cluster.problems()).contains("replicaSetLost");
    }

    @Test
    void nothingIsRebuiltWhileOverAThirdOfTheHostsAreAway() {
        List<Machine> machines = cluster.start(8);
        int steps = cluster.steps();
        machines.stream()
                .filter(machine -> !machine.copies.containsKey("config"))
                .limit(3)
                .forEach(machine -> machine.running = false);
        cluster.run(3 * REPLACEMENT);
        assertThat(cluster.steps()).isEqualTo(steps);
    }

    @Test
    void aMemberThatCannotApplyAnEntryIsNotMoved() {
        Machine machine = cluster.start(5).getLast();
        int steps = cluster.steps();
        machine.copies.values().iterator().next().failedEntry = true;
        cluster.run(3 * REPLACEMENT);
        assertThat(cluster.steps()).isEqualTo(steps);
        assertThat(cluster.problems()).containsExactly("memberStopped");
    }

    @Test
    void aRemovalNamesWhatBlocksItAndRemovesNoShard() {
        Machine leaving = cluster.start(3).getFirst();
        leaving.row = leaving.row.with(HostRow.State.DRAINING);
        cluster.settle();
        assertThat(new HostListing(cluster.state(), Map.of()).blockers(leaving.row))
                .contains("config needs another running host with room for a member.");

        cluster.start(1);
        assertThat(leaving.row.state()).isEqualTo(HostRow.State.REMOVED);
        assertThat(leaving.copies).isEmpty();
        assertThat(cluster.shards).hasSize(3);
    }

    @Test
    void aZoneKeepsItsMembersEvenWithFewerCopies() {
        cluster.start(3);
        Machine eu = cluster.start(1, "eu").getFirst();
        assertThat(cluster.sets.get("shard3").members()).map(cluster::machineOf).containsExactly(eu);
        assertThat(cluster.problems()).containsExactly("tooFewCopies");

        cluster.shards.put("shard0", List.of("eu", "unnamed"));
        cluster.settle();
        assertThat(cluster.problems()).contains("memberOutsideZone");
        List<Machine> more = cluster.start(2, "eu");
        assertThat(cluster.sets.get("shard0").members())
                .map(cluster::machineOf)
                .containsExactlyInAnyOrder(eu, more.get(0), more.get(1));
        assertThat(cluster.problems()).isEmpty();
    }

    private List<String> violations() {
        return new MisplacedCopies(cluster.state(), Map.of())
                .violations().stream()
                        .map(each -> each.get("kind") + " " + each.get("shard") + " " + each.get("host"))
                        .toList();
    }

    @Test
    void aZoneStaysBoundWithoutHostsUntilItIsUnbound() {
        cluster.start(2);
        Machine eu = cluster.start(1, "eu").getFirst();
        eu.clearZones();
        cluster.settle();
        assertThat(cluster.sets.get("shard2").members()).map(cluster::machineOf).containsExactly(eu);
        assertThat(cluster.problems()).contains("zoneWithoutHosts", "memberOutsideZone");
        assertThat(violations()).containsExactly("member shard2 h2:100");

        cluster.boundZones.clear();
        cluster.settle();
        assertThat(voters()).containsExactly(3);
        assertThat(cluster.problems()).isEmpty();
        assertThat(violations()).isEmpty();
    }

    @Test
    void aKeptCopyOfAShardWithOneVoterIsAProblemAndOutsideItsZoneAViolation() {
        Machine plain = cluster.start(1).getFirst();
        cluster.start(1, "eu");
        cluster.shards.put("shard0", List.of("eu"));
        assertThat(violations()).containsExactly("member shard0 h0:100");

        plain.kept = List.of(new HostReport.Kept("shard0", "kept/shard0/1", ""));
        cluster.settle();
        assertThat(violations()).containsExactly("keptData shard0 h0:100");
        assertThat(cluster.problems()).containsExactly("keptData", "tooFewCopies");

        plain.muted = true;
        cluster.shards.remove("shard0");
        assertThat(violations()).containsExactly("keptData shard0 h0:100");
    }

    @Test
    void aRestoredShardThatHasNotStartedIsReportedAndKeepsItsHost() {
        Machine holder = cluster.start(4).getLast();
        String member = HostRow.memberAddresses(holder.row.address()).getLast();
        cluster.unplacedShards.add(new HostsState.Shard("a", "a", List.of(), List.of(member), false, false));
        holder.row = holder.row.with(HostRow.State.DRAINING);
        cluster.settle();

        assertThat(holder.row.state()).isEqualTo(HostRow.State.DRAINING);
        assertThat(new HostListing(cluster.state(), Map.of()).blockers(holder.row))
                .singleElement()
                .asString()
                .startsWith("a has not started at " + member);
    }

    @Test
    void everyShardIsListed() {
        cluster.start(3);
        cluster.unplacedShards.add(new HostsState.Shard("added", "rs", List.of(), List.of("x:1"), true, false));
        assertThat(cluster.listed().getList("externalShards", Document.class))
                .extracting(shard -> shard.get("name"))
                .containsExactly("added");
        assertThat(cluster.listed()).containsEntry("settled", true);

        cluster.unplacedShards.add(new HostsState.Shard("late", "late", List.of(), List.of("y:101"), false, false));
        cluster.start(1);
        assertThat(cluster.listed().getList("replicaSets", Document.class))
                .extracting(set -> set.get("name"))
                .containsExactly("config", "late", "shard0", "shard1", "shard2");
        assertThat(cluster.problems()).containsExactly("shardNotStarted");
        assertThat(cluster.listed()).containsEntry("settled", false).containsEntry("survivesHostLoss", false);
    }

    @Test
    void theNameOfARemovedShardIsNotUsedAgain() {
        cluster.start(3);
        cluster.shards.remove("shard1");
        cluster.settle();
        assertThat(cluster.shards.keySet()).containsExactly("shard0", "shard2", "shard3");
    }

    @Test
    void hostsGetNoMoreShardsThanThreeCopiesFit() {
        IntStream.range(0, 3).forEach(_ -> cluster.add("", List.of(), 18));
        cluster.settle();
        assertThat(cluster.shards).hasSize(18);
        assertThat(voters()).containsExactly(3);
    }

    @Test
    @Tag("long")
    void placementOfAHundredHostsIsSafeAndSettles() {
        placementIsSafeUnderFaultsAndThenSettles(9, 100);
    }

    @ParameterizedTest(name = "seed {0}, {1} hosts")
    @CsvSource({"1,4", "2,4", "3,5", "4,6", "5,7", "6,9", "7,12", "8,20"})
    void placementIsSafeUnderFaultsAndThenSettles(long seed, int size) {
        Random random = new Random(seed);
        List<Machine> machines = new ArrayList<>();
        Runnable add = () -> machines.add(cluster.add(
                "rack" + machines.size() % 3,
                size > 6 && machines.size() % 2 == 0 ? List.of("eu") : List.of(),
                1 + random.nextInt(4) / 3));
        IntStream.range(0, size - size / 8).forEach(_ -> add.run());
        Set<Machine> lost = new HashSet<>();
        for (int event = 0; event < 40; event++) {
            cluster.run(random.nextInt(8));
            Machine machine = machines.get(random.nextInt(machines.size()));
            boolean expendable =
                    cluster.canLose(machine) && !lost.contains(machine) && machine.row.state() == HostRow.State.ACTIVE;
            switch (random.nextInt(10)) {
                case 0 -> add.run();
                case 1, 2 -> machine.running = false;
                case 3 -> machine.muted = true;
                case 4 -> {
                    if (expendable) {
                        machine.wipe();
                    }
                }
                case 5, 6 -> {
                    if (expendable && lost.size() < size / 4) {
                        lost.add(machine);
                        machine.running = false;
                        machine.row =
                                machine.row.with(random.nextBoolean() ? HostRow.State.DRAINING : HostRow.State.ACTIVE);
                    }
                }
                case 7 -> machine.row = machine.row.with(expendable ? HostRow.State.DRAINING : machine.row.state());
                default -> heal(machines, lost);
            }
        }
        heal(machines, lost);
        IntStream.range(0, 6).forEach(_ -> add.run());
        cluster.settle();

        assertThat(voters())
                .as(() -> cluster.sets.values().stream()
                                .filter(set -> set.isLive()
                                        && cluster.working(set.name()).size() < 3)
                                .toList()
                        + " " + cluster.listed().get("problems"))
                .containsExactly(3);
        assertThat(cluster.problems()).isSubsetOf("hostAway");
        assertThat(cluster.listed()).containsEntry("settled", true).containsEntry("survivesHostLoss", true);
        assertThat(machines).noneMatch(machine -> machine.row.state() == HostRow.State.DRAINING);
        for (ManagedSet set :
                cluster.sets.values().stream().filter(ManagedSet::isLive).toList()) {
            assertThat(set.members())
                    .as(set.name())
                    .map(member -> cluster.machineOf(member).row.locality())
                    .hasSize(3)
                    .doesNotHaveDuplicates();
            assertThat(set.members())
                    .allMatch(member -> cluster.machineOf(member).row.zones().containsAll(set.zones()));
        }
    }

    private static void heal(List<Machine> machines, Set<Machine> lost) {
        machines.forEach(machine -> {
            machine.running = !lost.contains(machine);
            machine.muted = false;
        });
    }

    @Test
    void aReturningHostNamesTheMembersThatHaveBeenReplaced() {
        Machine returning = cluster.start(4).getLast();
        List<String> held = List.copyOf(returning.copies.keySet());
        returning.running = false;
        cluster.run(2 * REPLACEMENT);
        cluster.settle();

        returning.running = true;
        cluster.run(1);

        assertThat(cluster.listed().getList("hosts", Document.class).getLast().getList("formerMembers", String.class))
                .isNotEmpty()
                .hasSameSizeAs(held);
    }

    /** Starts hosts in the localities that the letters name, all at once. */
    private List<Machine> startIn(String localities) {
        List<Machine> added = new ArrayList<>();
        for (int i = 0; i < localities.length(); i++) {
            added.add(cluster.add(localities.substring(i, i + 1), List.of(), 1));
        }
        cluster.settle();
        return added;
    }

    private void place(int voters, String preferredLocality) {
        cluster.placement = new HostPlacement(voters, preferredLocality);
        cluster.settle();
    }

    private List<ManagedSet> activeSets() {
        return cluster.sets.values().stream()
                .filter(set -> set.state() == ManagedSet.State.ACTIVE)
                .toList();
    }

    private String locality(String member) {
        return cluster.machineOf(member).row.locality();
    }

    /** Returns the sorted localities of a replica set's voters, such as "aab". */
    private String layout(String set) {
        return cluster.voters(set).stream().map(this::locality).sorted().collect(Collectors.joining());
    }

    private Set<String> layouts() {
        return activeSets().stream().map(set -> layout(set.name())).collect(Collectors.toSet());
    }

    private Set<String> localitiesOfPrimaries() {
        return activeSets().stream()
                .map(set -> locality(cluster.primary(set.name()).orElseThrow()))
                .collect(Collectors.toSet());
    }

    private String outcomes() {
        return cluster.listed().getList("localities", Document.class).stream()
                .map(locality -> locality.getString("ifLost"))
                .collect(Collectors.joining(" "));
    }

    /** Finds the outcome from the model's Raft groups, by trying every majority that could have acknowledged a write. */
    private Outcome actualOutcome(String lost) {
        Outcome outcome = Outcome.CONTINUES;
        for (ManagedSet set : activeSets()) {
            List<String> voters = cluster.voters(set.name());
            int survivors = 0;
            for (String member : cluster.working(set.name())) {
                survivors |= locality(member).equals(lost) ? 0 : 1 << voters.indexOf(member);
            }
            for (int quorum = 0; quorum < 1 << voters.size(); quorum++) {
                if (2 * Integer.bitCount(quorum) > voters.size() && (quorum & survivors) == 0) {
                    return Outcome.MAY_LOSE_WRITES;
                }
            }
            if (2 * Integer.bitCount(survivors) <= voters.size()) {
                outcome = Outcome.NEEDS_RECOVERY;
            }
        }
        return outcome;
    }

    private void checkThatNoOutcomeIsReportedTooWell() {
        for (LocalityLoss loss : LocalityLoss.of(cluster.state())) {
            assertThat(loss.outcome())
                    .as("%s of %s", loss, cluster.sets)
                    .isGreaterThanOrEqualTo(actualOutcome(loss.locality()));
        }
    }

    @ParameterizedTest(name = "hosts in {0}, {1} voters, preferring \"{2}\"")
    @CsvSource({
        "abcabc, 3, '', abc, continues continues continues",
        "abcabc, 3, b, abc, continues continues continues",
        "abcab, 5, c, aabbc, continues continues continues",
        "abcabc, 4, b, abbc, continues needsRecovery continues",
        "abab, 3, a, aab, mayLoseWrites continues",
        "ababab, 3, b, abb, continues mayLoseWrites",
        "ababab, 4, '', aabb, needsRecovery needsRecovery",
        "aaaabb, 4, b, aabb, needsRecovery needsRecovery",
        "ababab, 5, b, aabbb, continues mayLoseWrites"
    })
    void eachLayoutHasItsDocumentedOutcomes(
            String hosts, int voters, String preferred, String layout, String outcomes) {
        startIn(hosts);
        cluster.addNonVoting("b");
        cluster.invariant = this::checkThatNoOutcomeIsReportedTooWell;
        place(voters, preferred);

        assertThat(layouts()).containsExactly(layout);
        assertThat(outcomes()).isEqualTo(outcomes);
        assertThat(LocalityLoss.of(cluster.state())).allMatch(loss -> loss.outcome() == actualOutcome(loss.locality()));
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.listed()).containsEntry("settled", true);
        if (!preferred.isEmpty()) {
            assertThat(localitiesOfPrimaries()).containsExactly(preferred);
        }
    }

    @ParameterizedTest
    @CsvSource({"aab, bbb, aab, a", "bba, aaa, abb, b"})
    void majoritiesStayInOneLocalityWithoutAPreference(String first, String later, String layout, String majority) {
        startIn(first);
        startIn(later);
        assertThat(layouts()).containsExactly(layout);
        assertThat(cluster.listed().get("placement", Document.class)).containsEntry("majorityLocality", majority);
    }

    @Test
    void aSwitchoverSpreadsThePrimariesOverHostsThatAskForNoShard() {
        startIn("aaaa");
        List<Machine> standby = List.of(cluster.add("b", List.of(), 0), cluster.add("b", List.of(), 0));
        place(3, "a");
        cluster.placement = new HostPlacement(3, "b");
        assertThat(cluster.listed()).containsEntry("settled", false);

        cluster.settle();
        assertThat(layouts()).containsExactly("abb");
        assertThat(cluster.shards.keySet())
                .map(set -> cluster.machineOf(cluster.primary(set).orElseThrow()))
                .containsExactlyInAnyOrder(standby.get(0), standby.get(0), standby.get(1), standby.get(1));

        int steps = cluster.steps();
        place(3, "");
        assertThat(layouts()).containsExactly("abb");
        assertThat(cluster.steps()).as("the primaries return to their hosts").isGreaterThan(steps);
    }

    @Test
    void aMoveReportsTheWeakerOutcomeFromItsStart() {
        startIn("aaabb");
        place(4, "");
        Machine leaving = cluster.machineOf(cluster.voters("config").getFirst());
        leaving.row = leaving.row.with(HostRow.State.DRAINING);
        cluster.run(1);
        assertThat(layouts()).containsExactly("aabb");
        assertThat(outcomes()).isEqualTo("mayLoseWrites needsRecovery");

        cluster.settle();
        assertThat(outcomes()).isEqualTo("needsRecovery needsRecovery");
    }

    @Test
    void anEvenSplitIsRepairedOnlyInTheSameLocality() {
        Machine lost = startIn("aaabb").getLast();
        place(4, "a");
        lost.running = false;
        cluster.settle();
        assertThat(layouts()).containsExactly("aabb");
        assertThat(outcomes()).isEqualTo("mayLoseWrites needsRecovery");
        assertThat(command("hostAway")).doesNotContain("removeHost");

        lost.row = lost.row.with(HostRow.State.DRAINING);
        cluster.settle();
        assertThat(new HostListing(cluster.state(), Map.of()).blockers(lost.row))
                .isNotEmpty()
                .allMatch(blocker -> blocker.contains("in the locality 'b'"));

        startIn("b");
        assertThat(voters()).containsExactly(4);
        assertThat(layouts()).containsExactly("aabb");
        assertThat(lost.row.state()).isEqualTo(HostRow.State.REMOVED);
    }

    @Test
    void anEvenSplitSurvivesAFailureDuringAMove() {
        Machine lost = startIn("aaabb").getLast();
        place(4, "");
        Machine leaving = cluster.machineOf(cluster.voters("config").getFirst());
        leaving.row = leaving.row.with(HostRow.State.DRAINING);
        cluster.run(1);
        lost.running = false;
        cluster.settle();
        assertThat(layouts()).containsExactly("aabb");
    }

    @Test
    void zonesOutrankThePreferredLocality() {
        startIn("aabb");
        place(3, "a");
        cluster.add("c", List.of("eu"), 1);
        cluster.add("c", List.of("eu"), 0);
        cluster.add("c", List.of("eu"), 0);
        cluster.settle();

        assertThat(layout("shard4")).isEqualTo("ccc");
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.listed().getList("localities", Document.class).getLast())
                .containsEntry("ifLost", "mayLoseWrites")
                .containsEntry("withoutSurvivor", List.of("shard4"));
    }

    @Test
    void aPlacementThatTheHostsCannotFollowIsAProblem() {
        startIn("ab");
        assertThat(cluster.problems()).containsExactly("tooFewCopies");
        startIn("b");
        place(3, "a");
        assertThat(cluster.problems()).containsExactly("majorityMisplaced");
        place(5, "b");
        assertThat(cluster.problems()).containsExactly("tooFewVoters");
        place(3, "gone");
        assertThat(cluster.problems()).containsExactly("preferredLocalityWithoutHosts");
    }

    @Test
    void fourVotersThatCannotBeSplitEvenlyAreAProblem() {
        startIn("aaab");
        place(4, "");
        assertThat(cluster.problems()).containsExactly("unevenVoters");
        startIn("b");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void hostsWithoutLocalitiesReportNoOutcome() {
        cluster.start(3);
        assertThat(outcomes()).isEmpty();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2})
    void placementSettlesAfterFaultsAndChangesOfTheParameter(long seed) {
        Random random = new Random(seed);
        String names = "abcd".substring(0, 2 + random.nextInt(3));
        List<Machine> machines = new ArrayList<>(startIn(names.repeat(3)));
        machines.add(cluster.addNonVoting("a"));
        for (int event = 0; event < 30; event++) {
            String locality = String.valueOf(names.charAt(random.nextInt(names.length())));
            switch (random.nextInt(9)) {
                case 8 -> {
                    Machine old = machines.get(random.nextInt(machines.size()));
                    if (old.row.state() == HostRow.State.ACTIVE) {
                        machines.add(cluster.replace(old));
                    }
                }
                case 0, 1, 2 ->
                    cluster.placement = new HostPlacement(3 + random.nextInt(3), random.nextBoolean() ? locality : "");
                case 3 ->
                    machines.add(
                            random.nextInt(3) == 0
                                    ? cluster.addNonVoting(locality)
                                    : cluster.add(locality, List.of(), random.nextInt(2)));
                case 4, 5 -> machines.get(random.nextInt(machines.size())).running = false;
                default -> heal(machines, Set.of());
            }
            cluster.run(random.nextInt(2 * REPLACEMENT));
        }
        heal(machines, Set.of());
        cluster.settle();

        int voters = cluster.placement.voters();
        assertThat(voters()).containsExactly(voters);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.listed()).containsEntry("settled", true);
        assertThat(machines)
                .noneMatch(machine -> machine.row.state() == HostRow.State.DRAINING)
                .filteredOn(machine -> !machine.row.isVoting() && machine.row.state() == HostRow.State.ACTIVE)
                .allMatch(machine -> machine.copies.keySet().equals(cluster.shards.keySet()));
        for (String layout : layouts()) {
            for (int i = 0; i < names.length(); i++) {
                char locality = names.charAt(i);
                assertThat(layout.chars().filter(each -> each == locality).count())
                        .as("members of %s in %s", layout, locality)
                        .isBetween((long) voters / names.length(), (long) Math.ceilDiv(voters, names.length()));
            }
        }
        assertThat(LocalityLoss.of(cluster.state()))
                .allMatch(loss -> loss.outcome() == actualOutcome(loss.locality()))
                .filteredOn(loss -> loss.outcome() == Outcome.MAY_LOSE_WRITES)
                .hasSize(names.length() == 2 && voters != 4 ? 1 : 0);
        if (cluster.placement.hasPreferredLocality()) {
            assertThat(localitiesOfPrimaries()).containsExactly(cluster.placement.preferredLocality());
        }
    }

    @Tag("long")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("manySeeds")
    void placementSettlesForManySeeds(long seed) {
        placementSettlesAfterFaultsAndChangesOfTheParameter(seed);
    }

    static LongStream manySeeds() {
        return new Random(0).longs(20);
    }
}
