package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader fails, and the member with the next priority cannot win an election. */
@Tag("long")
class PriorityElectionTest extends RaftFixture {
    private Node first;
    private Node second;
    private Node third;

    @BeforeEach
    void start() throws Exception {
        List<Node> all = three();
        first = leader(all);
        second = all.get((all.indexOf(first) + 1) % 3);
        third = all.get((all.indexOf(first) + 2) % 3);
        first.group
                .membership()
                .change(List.of(first.member().withPriority(3), second.member().withPriority(2), third.member()))
                .get();
        until(() -> all.stream()
                .allMatch(
                        node -> node.group.log().end().equals(first.group.log().end())));
    }

    @Test
    void aLeaderWithPriorityZeroHandsOverToALaggingMember() throws Exception {
        first.group
                .membership()
                .change(List.of(
                        first.member().withPriority(3),
                        second.member().withPriority(2),
                        third.member().withPriority(0)))
                .get();
        second.stop();
        write(first, "missed");
        first.stop();
        second.reopen();
        write(leader(List.of(second)), "after");
    }

    @Test
    void anElectableMemberThatIsPartitionedFromTheInterimLeaderBecomesPrimary() throws Exception {
        giveOnlyFirstAPriority();
        restartFirstWithoutALinkTo(stopFirstAndAwaitInterimLeader());
    }

    @Test
    void aFrozenMemberReplacesAnInterimLeaderThatCannotHandOver() throws Exception {
        giveOnlyFirstAPriority();
        second.group.elections().freeze(600_000);
        restartFirstWithoutALinkTo(stopFirstAndAwaitInterimLeader());
    }

    private void giveOnlyFirstAPriority() throws Exception {
        first.group
                .membership()
                .change(List.of(
                        first.member(),
                        second.member().withPriority(0),
                        third.member().withPriority(0)))
                .get();
        write(first, "before");
        until(() -> second.group.log().end().equals(first.group.log().end())
                && third.group.log().end().equals(first.group.log().end()));
    }

    private Node stopFirstAndAwaitInterimLeader() throws Exception {
        first.stop();
        until(() -> second.group.elections().isInterimLeader()
                || third.group.elections().isInterimLeader());
        return second.group.elections().isInterimLeader() ? second : third;
    }

    private void restartFirstWithoutALinkTo(Node interim) throws Exception {
        brokenLink = Set.of(first.id, interim.id);
        first.reopen();
        write(leader(List.of(first)), "after");
        assertThat(first.state.texts()).containsSubsequence("before", "after");
    }

    @Test
    void aFrozenMemberVotesForALowerPriority() throws Exception {
        second.group.elections().freeze(600_000);
        first.stop();
        write(leader(List.of(third)), "after");
    }

    @Test
    void aLaggingMemberCatchesUpFromAFrozenOne() throws Exception {
        second.group.elections().freeze(600_000);
        AtomicBoolean wasPrimary = new AtomicBoolean();
        second.group.watch(() -> second.group.leadership().ifPresent(_ -> wasPrimary.set(true)));
        failLeaderWhileThirdLags();
        write(leader(List.of(third)), "after");
        assertThat(third.state.texts()).containsSubsequence("missed", "after");
        assertThat(wasPrimary).isFalse();
    }

    @Test
    void anInterimLeaderBecomesPrimaryAfterItsMaintenance() throws Exception {
        second.group.elections().setMaintenance(true);
        AtomicBoolean handingOver = new AtomicBoolean();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.ELECT) {
                handingOver.set(true);
                throw new IOException("lost");
            }
            return request;
        };
        failLeaderWhileThirdLags();
        until(handingOver::get);
        assertThat(second.group.leadership()).isEmpty();
        until(() -> third.group.elections().followsInterimLeader());
        second.group.elections().setMaintenance(false);
        write(leader(List.of(second)), "after");
        until(() -> !third.group.elections().followsInterimLeader());
    }

    private void failLeaderWhileThirdLags() throws Exception {
        third.stop();
        write(first, "missed");
        first.stop();
        third.reopen();
    }

    @Test
    void aMemberThatCannotConnectVotesForALowerPriority() throws Exception {
        intercept = (to, request) -> {
            if (to.equals(third.id)) {
                throw new IOException("unreachable");
            }
            return request;
        };
        first.stop();
        write(leader(List.of(third)), "after");
        assertThat(second.group.leadership()).isEmpty();
    }
}
