package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader fails, and the members that remain are frozen, have priority 0 or cannot connect. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class InterimLeaderTest extends RaftFixture {
    private Node first;
    private Node second;
    private Node third;

    @BeforeEach
    void start() throws Exception {
        List<Node> all = three();
        first = leader(all);
        second = all.get((all.indexOf(first) + 1) % 3);
        third = all.get((all.indexOf(first) + 2) % 3);
        write(first, "before");
        until(() -> all.stream()
                .allMatch(
                        node -> node.group.log().end().equals(first.group.log().end())));
    }

    /** Waits until one of the members is an interim leader that the successor has accepted to replace. */
    private void nominate(Node successor, Node... leaders) throws Exception {
        until(() -> successor.group.leadership().isPresent()
                || Stream.of(leaders).anyMatch(leader -> nominates(leader, successor)));
        write(leader(List.of(successor)), "after");
    }

    private static boolean nominates(Node leader, Node successor) {
        try {
            return leader.group.elections().nominate(successor.member());
        } catch (IOException e) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLaggingMemberCatchesUpFromOneThatIsNeverPrimary(boolean frozen) throws Exception {
        if (frozen) {
            second.group.elections().freeze(600_000);
        } else {
            priorityZero.add(second.id);
        }
        AtomicBoolean wasPrimary = new AtomicBoolean();
        second.group.watch(() -> second.group.leadership().ifPresent(_ -> wasPrimary.set(true)));
        failLeaderWhileThirdLags();
        nominate(third, second);
        assertThat(third.state.texts()).containsSubsequence("missed", "after");
        assertThat(wasPrimary).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFollowerReplacesAnInterimLeaderThatCannotReachTheElectableMember(boolean frozen) throws Exception {
        priorityZero.addAll(List.of(second.id, third.id));
        first.stop();
        until(() -> second.group.elections().isInterimLeader()
                || third.group.elections().isInterimLeader());
        Node interim = second.group.elections().isInterimLeader() ? second : third;
        Node follower = interim == second ? third : second;
        follower.group.elections().freeze(frozen ? 600_000 : 0);
        brokenLink = Set.of(first.id, interim.id);
        first.reopen();
        nominate(first, follower);
        assertThat(first.state.texts()).containsSubsequence("before", "after");
    }

    @Test
    void aFrozenMemberVotes() throws Exception {
        second.group.elections().freeze(600_000);
        first.stop();
        nominate(third, second);
    }

    @Test
    void anInterimLeaderBecomesPrimaryAfterItsMaintenance() throws Exception {
        second.group.elections().setMaintenance(true);
        failLeaderWhileThirdLags();
        until(third.group.elections()::followsInterimLeader);
        assertThat(second.group.leadership()).isEmpty();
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
    void aMemberThatCannotConnectVotes() throws Exception {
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
