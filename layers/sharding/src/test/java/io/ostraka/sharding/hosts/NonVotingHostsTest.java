package io.ostraka.sharding.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.sharding.hosts.SimulatedHosts.Machine;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class NonVotingHostsTest {
    private final SimulatedHosts cluster = new SimulatedHosts();

    private Machine startNonVoting(String... zones) {
        Machine machine = cluster.addNonVoting("reports", zones);
        cluster.settle();
        return machine;
    }

    @Test
    void aNonVotingHostGetsEachShardAndMovesNoVoter() {
        cluster.start(3);
        List<String> voters = cluster.voters("shard0");
        Machine reports = cluster.addNonVoting("reports");
        cluster.run(1);
        assertThat(cluster.listed()).containsEntry("settled", false);
        cluster.settle();
        assertThat(reports.copies).containsOnlyKeys("shard0", "shard1", "shard2");
        assertThat(cluster.voters("shard0")).isEqualTo(voters);
        assertThat(cluster.listed())
                .containsEntry("settled", true)
                .containsEntry("survivesHostLoss", true)
                .containsEntry("localities", List.of());
        assertThat(cluster.listed().getList("hosts", Document.class))
                .map(host -> host.get("votes"))
                .containsExactly(1, 1, 1, 0);

        cluster.start(1);
        assertThat(reports.copies).containsOnlyKeys("shard0", "shard1", "shard2", "shard3");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aNonVotingHostIsNoThirdCopyAndRepairsNothing() {
        cluster.start(2);
        startNonVoting();
        assertThat(cluster.voters("shard0")).hasSize(1);
        assertThat(cluster.problems()).containsExactly("tooFewCopies");

        Machine lost = cluster.start(1).getFirst();
        lost.running = false;
        Machine later = startNonVoting();
        assertThat(cluster.working("shard0")).hasSize(2);
        assertThat(later.copies).hasSize(3);
    }

    @Test
    void aNonVotingHostFollowsZones() {
        cluster.start(3);
        cluster.start(3, "eu");
        Machine plain = startNonVoting();
        Machine eu = startNonVoting("eu");
        assertThat(plain.copies).containsOnlyKeys("shard0", "shard1", "shard2");
        assertThat(eu.copies).hasSize(6);

        cluster.shards.put("shard0", List.of("eu"));
        cluster.settle();
        assertThat(plain.copies).containsOnlyKeys("shard1", "shard2");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aNonVotingHostWithoutPortsIsReported() {
        for (int i = 0; i < 4; i++) {
            cluster.add("", List.of(), 5);
        }
        Machine reports = startNonVoting();
        assertThat(cluster.shards).hasSize(20);
        assertThat(reports.copies).hasSize(HostRow.MAX_MEMBERS);
        assertThat(cluster.problems()).containsExactly("nonVotingHostIncomplete");
        assertThat(cluster.listed()).containsEntry("settled", true);
    }

    @Test
    void lostNonVotingHostsStopNoRepairAndAreRebuiltWhenTheyReturn() {
        Machine lost = cluster.start(4).getLast();
        List<Machine> reports = List.of(startNonVoting(), startNonVoting(), startNonVoting());
        reports.forEach(machine -> machine.running = false);
        lost.running = false;
        cluster.settle();
        assertThat(cluster.sets.values()).allMatch(set -> set.members().equals(cluster.working(set.name())));

        reports.forEach(machine -> machine.running = true);
        cluster.settle();
        assertThat(cluster.sets.get("shard0").members()).hasSize(6);
    }

    @Test
    void aSlowCopyToANonVotingHostMakesWayForARepair() {
        cluster.start(4);
        Machine reports = cluster.addNonVoting("");
        cluster.run(1);
        String set = List.copyOf(reports.copies.keySet()).getFirst();
        reports.copies.get(set).ticksLeft = 1_000;
        cluster.machineOf(cluster.voters(set).getLast()).running = false;
        cluster.run(3 * SimulatedHosts.REPLACE_AFTER_TICKS);
        assertThat(cluster.working(set)).hasSize(3);
        cluster.settle();
        assertThat(reports.copies).hasSize(4);
    }

    @Test
    void theRemovalOfANonVotingHostNeedsNoOtherHost() {
        cluster.start(3);
        Machine reports = startNonVoting();
        reports.row = reports.row.with(HostRow.State.DRAINING);
        assertThat(cluster.problems()).isEmpty();
        cluster.settle();
        assertThat(reports.row.state()).isEqualTo(HostRow.State.REMOVED);
        assertThat(reports.copies).isEmpty();
    }

    @Test
    void aMemberThatAnOperatorHasGivenAVoteLosesItAgain() {
        cluster.start(3);
        Machine reports = startNonVoting();
        List<String> voters = cluster.voters("shard0");
        cluster.promote("shard0", cluster.sets.get("shard0").members().getLast());
        cluster.settle();
        assertThat(cluster.voters("shard0")).isEqualTo(voters);
        assertThat(reports.copies).hasSize(3);
    }

    @Test
    void aMemberFromWhichAShardWasRecoveredVotesUntilOtherHostsCan() {
        cluster.start(3);
        List<Machine> lost = cluster.start(3, "eu");
        Machine reports = startNonVoting("eu");
        String source = cluster.sets.get("shard3").members().getLast();
        lost.forEach(machine -> machine.running = false);
        cluster.recover("shard3", source);
        cluster.settle();
        assertThat(cluster.voters("shard3")).containsExactly(source);
        assertThat(cluster.problems()).contains("nonVotingHostVotes");

        lost.forEach(machine -> machine.running = true);
        cluster.settle();
        assertThat(cluster.voters("shard3")).map(cluster::machineOf).isEqualTo(lost);
        assertThat(reports.copies).hasSize(6);
        assertThat(cluster.problems()).isEmpty();
    }
}
