package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.server.host.Host;
import io.ostraka.sharding.hosts.HostProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Particular mistakes with the directories of hosts. {@link OperatorMistakesTest} combines them at random. */
@Timeout(600)
class OutdatedHostTest {
    private static final List<String> SETS = List.of("config", "shard0");

    @TempDir
    Path directory;

    private final List<String> written = new ArrayList<>();

    private void create(Operator operator) {
        operator.start(0, HostProfile.ofShards(1));
        operator.init(0, true);
        operator.awaitUsers(0, SETS);
        written.addAll(operator.insert(0, 10));
    }

    private void grow(Operator operator, int... hosts) {
        for (int host : hosts) {
            operator.start(host, HostProfile.ofShards(0));
        }
        operator.awaitSettled(3);
        written.addAll(operator.insert(hosts[0], 20));
        operator.awaitSettled(3);
    }

    private void checkAllReturn(Operator operator) {
        for (int host : operator.running()) {
            assertThat(operator.read(host)).containsAll(written);
        }
    }

    @Test
    void anOldCopyOfTheOnlyVoterThatStartsFirstIsSetAsideWithItsWrites() throws IOException {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            // After a replacement, the only voter has the Raft group that the three voters will have.
            operator.start(1, HostProfile.ofShards(0));
            operator.await(
                    "the second host",
                    () -> operator.tryList(1)
                            .filter(listed -> listed.toJson().contains(operator.address(1)))
                            .isPresent());
            operator.remove(0, 1);
            operator.stop(List.of(0));
            operator.awaitSettled(1);
            Path copy = operator.snapshot(1);
            grow(operator, 2, 3);

            operator.stop(operator.running());
            Snapshots.putBack(copy, operator.directory(1));
            operator.start(1);
            List<String> meanwhile = operator.insert(1, 2);
            operator.start(2);
            operator.await("a tie", () -> operator.healthProblems().contains("historiesDiverged"));
            assertThat(operator.canRead(1)).isFalse();

            operator.start(3);
            operator.awaitSettled(3);
            checkAllReturn(operator);
            assertThat(operator.read(1)).doesNotContainAnyElementsOf(meanwhile);
            operator.awaitListed("keptData"::equals);
            assertThat(operator.exportKept(1)).containsAll(meanwhile);
        }
    }

    @Test
    void runningRoutersIgnoreAnOldCopyThatKnowsNoOtherHost() {
        try (Operator operator = new Operator(directory, true)) {
            create(operator);
            Path copy = operator.snapshot(0);
            grow(operator, 1, 2);

            operator.stop(List.of(0));
            Snapshots.putBack(copy, operator.directory(0));
            operator.start(0);
            operator.await("the rebuilt host", () -> {
                written.addAll(operator.insert(1, 1));
                assertThat(operator.read(2)).containsAll(written);
                return operator.isSettled(3);
            });
            checkAllReturn(operator);
        }
    }

    @Test
    @Tag("long")
    void twoOldCopiesCatchUpFromTheCurrentHost() {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            grow(operator, 1, 2);
            List<Path> copies = List.of(operator.snapshot(0), operator.snapshot(1));
            written.addAll(operator.insert(2, 20));
            operator.awaitSettled(3);

            operator.stop(List.of(0, 1));
            for (int host = 0; host < 2; host++) {
                Snapshots.putBack(copies.get(host), operator.directory(host));
                operator.start(host);
            }
            operator.awaitSettled(3);
            checkAllReturn(operator);
        }
    }

    @Test
    @Tag("long")
    void withoutAMajorityBothSidesStopUntilOneIsForced() {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            Path copy = operator.snapshot(0);
            grow(operator, 1, 2);

            operator.stop(operator.running());
            Snapshots.putBack(copy, operator.directory(0));
            operator.start(0);
            List<String> meanwhile = operator.insert(0, 2);
            operator.start(1);
            operator.await("a tie", () -> operator.healthProblems().contains("historiesDiverged"));
            operator.forceAll(0, SETS);

            // The operator's choice outranks the majority that forms now.
            operator.start(2);
            operator.awaitSettled(3);
            assertThat(operator.read(2)).containsAll(meanwhile).doesNotContain(written.getLast());
            operator.awaitListed("keptData"::equals);
            assertThat(operator.isKept(written.getLast())).isTrue();
        }
    }

    @Test
    @Tag("long")
    void aDisputedSecondaryCanBeForced() {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            Path copy = operator.snapshot(0);
            grow(operator, 1, 2);

            operator.stop(operator.running());
            Snapshots.putBack(copy, operator.directory(0));
            operator.start(0);
            List<String> meanwhile = operator.insert(0, 2);
            operator.start(1);
            operator.await("a tie", () -> operator.healthProblems().contains("historiesDiverged"));
            SETS.reversed().forEach(set -> operator.force(1, set));

            operator.awaitSettled(1);
            checkAllReturn(operator);
            assertThat(meanwhile).allMatch(operator::isKept);
        }
    }

    @Test
    void aWriteWhoseCommitItsOnlyHolderNeverLearnedIsKept() throws IOException {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            grow(operator, 1, 2);
            operator.await(
                    "the primary at home",
                    () -> operator.member(0, "shard0").orElseThrow().member().isLeader());
            operator.awaitSettled(3);
            operator.stop(List.of(2));
            Path primary = operator.snapshot(0);
            Path before = operator.snapshot(1);
            String last = operator.insert(0, 1).getFirst();
            Path after = operator.snapshot(1);
            operator.stop(operator.running());

            // The secondary has the entry in its log, as if it had crashed before it heard of the commit.
            Snapshots.putBack(primary, operator.directory(0));
            Snapshots.putBack(before, operator.directory(1));
            Snapshots.putBack(
                    after.resolve("members/shard0/raft"), operator.directory(1).resolve("members/shard0/raft"));
            operator.start(0);
            operator.start(2);
            written.addAll(operator.insert(2, 1));
            operator.start(1);
            operator.awaitListed("keptData"::equals);
            operator.awaitSettled(3);
            checkAllReturn(operator);
            assertThat(operator.exportKept(1)).contains(last);
        }
    }

    @Test
    @Tag("long")
    void aLostMajorityThatHasMetTheSurvivorDoesNotServeWithoutIt() {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            grow(operator, 1, 2);
            operator.stop(List.of(1, 2));
            operator.forceAll(0, SETS);
            written.addAll(operator.insert(0, 10));
            // A host that joins now has no member, but remembers the survivor's history.
            operator.start(3, HostProfile.ofShards(0));
            assertThat(operator.read(3)).containsAll(written);

            operator.stop(List.of(0));
            operator.start(1);
            operator.start(2);
            operator.await("outdated members", () -> operator.healthProblems().contains("outdatedMember"));
            assertThat(operator.canRead(1)).isFalse();

            operator.start(0);
            operator.awaitSettled(3);
            checkAllReturn(operator);
        }
    }

    @Test
    void aCloneOfTheOnlyVoterServesNothingAndIsReported() {
        try (Operator operator = new Operator(directory, true)) {
            create(operator);
            try (Host clone = operator.startClone(0, operator.snapshot(0))) {
                operator.awaitListed("hostCopy"::equals);
                assertThat(clone.memberOf("shard0")).isEmpty();
                assertThat(clone.monitored().getFirst().health().whyNotReady().orElseThrow())
                        .contains("is a copy");
                written.addAll(operator.insert(0, 1));
            }
            checkAllReturn(operator);
        }
    }

    @Test
    void theHostsOfAClusterIgnoreANewClusterAtAKnownAddress() {
        try (Operator operator = new Operator(directory, false)) {
            create(operator);
            grow(operator, 1, 2);

            operator.stop(operator.running());
            operator.wipe(0);
            operator.start(0, HostProfile.ofShards(1));
            assertThatThrownBy(() -> operator.init(0, false)).hasMessageContaining(operator.address(1));
            operator.init(0, true);
            List<String> foreign = operator.insert(0, 1);

            operator.start(1);
            operator.start(2);
            written.addAll(operator.insert(1, 1));
            assertThat(operator.read(2)).containsExactlyInAnyOrderElementsOf(written);
            assertThat(operator.read(0)).containsExactlyElementsOf(foreign);
            operator.await(
                    "a report of the other cluster",
                    () -> operator.run(1, "{listHosts: 1}")
                            .toJson()
                            .contains("Host " + operator.address(0) + " belongs to another cluster"));
        }
    }
}
