package io.ostraka.sharding.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.sharding.hosts.HostRow.State;
import io.ostraka.sharding.hosts.SimulatedHosts.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class HostReplacementTest {
    private final SimulatedHosts cluster = new SimulatedHosts();

    private List<String> homesOn(Machine machine) {
        return cluster.sets.values().stream()
                .filter(set -> machine.row.address().equals(set.home()))
                .map(ManagedSet::name)
                .toList();
    }

    private static HostProfile replacing(Machine old) {
        return HostProfile.OMITTED.replacing(old.row.address());
    }

    @ParameterizedTest(name = "hosts in {0}, {1} voters, preferring \"{2}\", old hosts running: {3}")
    @CsvSource({
        "a, 3, '', true",
        "aa, 3, '', true",
        "aaa, 3, '', false",
        "aaaaa, 3, '', true",
        "aaaaa, 3, '', false",
        "abcabc, 3, b, true",
        "abcabc, 5, '', false",
        "aabb, 4, a, true",
        "aaabb, 4, '', false"
    })
    void aReplacementCopiesEachMemberOnceAndMovesNothingElse(
            String localities, int voters, String preferred, boolean running) {
        List<Machine> machines = new ArrayList<>();
        for (int i = 0; i < localities.length(); i++) {
            machines.add(cluster.add(localities.substring(i, i + 1), List.of(), 1 + i % 2));
        }
        cluster.placement = new HostPlacement(voters, preferred);
        cluster.settle();
        Set<String> shards = Set.copyOf(cluster.shards.keySet());
        Object outcomes = cluster.listed().get("localities");
        for (Machine old : machines) {
            Set<String> held = Set.copyOf(old.copies.keySet());
            List<String> homes = homesOn(old);
            cluster.startedCopies = 0;
            old.running = running;
            Machine replacement = cluster.replace(old);
            cluster.settle();

            assertThat(old.row.state()).isEqualTo(State.REMOVED);
            assertThat(replacement.copies.keySet()).isEqualTo(held);
            assertThat(cluster.startedCopies).isEqualTo(held.size());
            assertThat(homesOn(replacement)).isEqualTo(homes);
            assertThat(cluster.shards.keySet()).isEqualTo(shards);
            assertThat(cluster.listed()).containsEntry("settled", true).containsEntry("localities", outcomes);
        }
    }

    @Test
    void twoReplacementsTakeTheirOwnMembers() {
        List<Machine> machines = cluster.start(5);
        Set<String> first = Set.copyOf(machines.get(0).copies.keySet());
        Set<String> second = Set.copyOf(machines.get(1).copies.keySet());
        machines.get(0).running = false;
        List<Machine> replacements = List.of(cluster.replace(machines.get(0)), cluster.replace(machines.get(1)));
        cluster.settle();
        assertThat(replacements).map(machine -> machine.copies.keySet()).containsExactly(first, second);
    }

    @Test
    void theMembersWaitForAReplacementThatRestarts() {
        Machine old = cluster.start(5).getFirst();
        Set<String> held = Set.copyOf(old.copies.keySet());
        cluster.startedCopies = 0;
        Machine replacement = cluster.replace(old);
        cluster.run(1);
        for (HostProfile options : List.of(HostProfile.OMITTED, replacing(old))) {
            replacement.running = false;
            cluster.run(SimulatedHosts.REPLACE_AFTER_TICKS / 2);
            assertThat(new HostListing(cluster.state(), Map.of()).blockers(old.row))
                    .anyMatch(blocker -> blocker.contains("waits for the replacement"));
            old.restart(HostProfile.OMITTED);
            replacement.restart(options);
            replacement.running = true;
            cluster.run(1);
        }
        assertThat(cluster.listed().getList("hosts", Document.class).getFirst())
                .containsEntry("replacedBy", replacement.row.address());
        cluster.settle();
        assertThat(replacement.copies.keySet()).isEqualTo(held);
        assertThat(cluster.startedCopies).isEqualTo(held.size());

        HostRow finished = replacement.row;
        replacement.restart(replacing(old));
        assertThat(replacement.row).isEqualTo(finished);
    }

    @Test
    void theMembersGoElsewhereIfTheReplacementIsLost() {
        Machine old = cluster.start(5).getFirst();
        old.running = false;
        Machine replacement = cluster.replace(old);
        cluster.run(1);
        replacement.running = false;
        cluster.settle();
        assertThat(old.row.state()).isEqualTo(State.REMOVED);
        assertThat(cluster.sets.keySet()).allMatch(set -> cluster.working(set).size() == 3);
    }

    @Test
    void aLostReplacementCanBeRemovedAndTriedAgain() {
        Machine old = cluster.start(3).getFirst();
        Machine lost = cluster.replace(old);
        cluster.run(1);
        lost.running = false;
        lost.row = lost.row.with(State.DRAINING);
        Machine second = cluster.replace(old);
        cluster.settle();
        assertThat(List.of(old, lost)).allMatch(machine -> machine.row.state() == State.REMOVED);
        assertThat(second.copies).hasSize(4);
    }

    @Test
    void aNonVotingHostKeepsEachMemberUntilItsReplacementHasOne() {
        cluster.start(3);
        Machine old = cluster.addNonVoting("reports");
        cluster.settle();
        Machine replacement = cluster.replace(old);
        cluster.invariant = () -> assertThat(cluster.shards.keySet())
                .allMatch(set -> old.copies.containsKey(set)
                        || (replacement.copies.containsKey(set) && replacement.copies.get(set).ticksLeft == 0));
        cluster.settle();
        assertThat(old.row.state()).isEqualTo(State.REMOVED);
        assertThat(HostProfile.of(replacement.row))
                .isEqualTo(HostProfile.of(old.row).replacing(old.row.address()));
    }

    @Test
    void aReplacementThatCannotWorkIsRejectedAndChangesNothing() {
        List<Machine> machines = cluster.start(4);
        Machine old = machines.getFirst();
        Machine reports = cluster.addNonVoting("");
        cluster.placement = new HostPlacement(4, "");
        assertRejected(HostProfile.OMITTED.replacing("x:1"), "no such host. Its hosts are h0:100, h1:100");
        assertRejected(HostProfile.ofVotes(0).over(replacing(old)), "Only one of them has --votes 0");
        assertRejected(HostProfile.ofShards(1).over(replacing(reports)), "asks for no shard");
        assertRejected(new HostProfile("b", null, null).over(replacing(old)), "must keep the locality");
        assertThatThrownBy(() -> machines.getLast().restart(replacing(old))).hasMessageContaining("only a new host");
        assertThatThrownBy(() -> old.restart(HostProfile.ofVotes(0))).hasMessageContaining("cannot change");

        Machine replacement = cluster.replace(old);
        assertRejected(replacing(old), replacement.row.address() + " is replacing it already");
        cluster.settle();
        assertRejected(replacing(old), "removed already");
    }

    private void assertRejected(HostProfile options, String message) {
        List<HostRow> before = rows();
        assertThatThrownBy(() -> cluster.add(options)).hasMessageContaining(message);
        assertThat(rows()).isEqualTo(before);
    }

    private List<HostRow> rows() {
        return cluster.machines.values().stream().map(machine -> machine.row).toList();
    }
}
