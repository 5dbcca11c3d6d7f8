package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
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
                .setMembers(
                        List.of(first.member().withPriority(3), second.member().withPriority(2), third.member()))
                .get();
        until(() -> all.stream().allMatch(node -> node.group.logEnd().equals(first.group.logEnd())));
    }

    @Test
    void aLeaderWithPriorityZeroHandsOverToALaggingMember() throws Exception {
        first.group
                .setMembers(List.of(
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
    void aFrozenMemberVotesForALowerPriority() throws Exception {
        second.group.freeze(600_000);
        first.stop();
        write(leader(List.of(third)), "after");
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
