package io.ostraka.replication.raft;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Stops the leader in a joint configuration, halfway through a change of voters. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class InterruptedReconfigurationTest extends RaftFixture {
    @BeforeEach
    void preventElections() {
        times = RaftTimes.DEFAULT;
        electionTimeout = 600_000;
    }

    @ParameterizedTest
    @CsvSource({"true,false", "true,true", "false,false", "false,true"})
    void aMemberThatIsGainingItsVoteTakesPartInElections(boolean promoted, boolean restarted) throws Exception {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3), new Node(4));
        Node leader = start(all.subList(0, 3));
        Node last = all.getLast();
        var before = List.of(leader.member(), all.get(1).member(), all.get(2).member(), nonVoter(last));
        last.create(promoted ? before : List.of());
        if (promoted) {
            leader.group.membership().change(before).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            until(last.group.membership()::isSettled);
        }
        interrupt(leader, all.stream().map(Node::member).toList());
        if (restarted) {
            last.stop();
            last.reopen();
        }
        electionTimeout = 1;
        leader(all.subList(1, 4));
    }

    @ParameterizedTest
    @CsvSource({"true,false", "true,true", "false,false", "false,true"})
    void theRemainingVoterIsElectedAndCanRestoreTheOther(boolean demoted, boolean restarted) throws Exception {
        Node second = new Node(2);
        Node leader = start(List.of(new Node(1), second));
        interrupt(leader, demoted ? List.of(leader.member(), nonVoter(second)) : List.of(leader.member()));
        electionTimeout = 1;
        if (restarted) {
            second.stop();
            second.reopen();
        } else {
            until(() -> second.group.hasEnded() || silenceMillis(second) > 2 * times.electionMax());
        }
        leader.reopen();
        leader(List.of(leader));
        leader.group
                .membership()
                .change(List.of(leader.member(), second.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @CsvSource({"2", "3"})
    void theFormerLeaderCompletesAPromotion(int size) throws Exception {
        List<Node> all = List.of(new Node(1), new Node(2), new Node(3)).subList(0, size);
        Node leader = start(all);
        Node last = all.getLast();
        leader.group
                .membership()
                .change(all.stream()
                        .map(node -> node == last ? nonVoter(node) : node.member())
                        .toList())
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        until(last.group.membership()::isSettled);
        interrupt(leader, all.stream().map(Node::member).toList());
        nodes.values().forEach(node -> node.group.elections().withhold(true));
        electionTimeout = 1;
        leader.reopen();
        leader(List.of(leader));
    }

    private static long silenceMillis(Node node) {
        var role = node.group.division().getInfo().getRoleInfoProto();
        return role.getFollowerInfo().getLeaderInfo().getLastRpcElapsedTimeMs();
    }

    private static RaftMember nonVoter(Node node) {
        return new RaftMember(node.id, node.id.toString(), 0, false);
    }

    private Node start(List<Node> voters) throws Exception {
        Node leader = voters.getFirst();
        leader.create(List.of(leader.member()));
        leader(List.of(leader));
        for (int size = 2; size <= voters.size(); size++) {
            voters.get(size - 1).create(List.of());
            leader.group
                    .membership()
                    .change(voters.stream().limit(size).map(Node::member).toList())
                    .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
        until(() -> voters.stream().allMatch(node -> node.group.membership().isSettled()));
        return leader;
    }

    /** Delivers the joint configuration to all members, drops their replies, and stops the leader. */
    private void interrupt(Node leader, List<RaftMember> members) throws Exception {
        long end = leader.group.log().end().index();
        AtomicLong jointIndex = new AtomicLong(Long.MAX_VALUE);
        intercept = (member, request) -> {
            if (request[0] == RaftMessages.APPEND) {
                var append = AppendEntriesRequestProto.parseFrom(RaftMessages.body(request));
                // The leader can send the entry before it reports the joint configuration.
                append.getEntriesList().stream()
                        .filter(entry -> entry.getIndex() > end
                                && entry.getConfigurationEntry().getOldPeersCount() > 0)
                        .forEach(entry -> jointIndex.set(entry.getIndex()));
                if (append.getPreviousLog().getIndex() + append.getEntriesCount() >= jointIndex.get()) {
                    var _ = nodes.get(member).group.answer(request);
                    throw new IOException("connection reset");
                }
            }
            return request;
        };
        var _ = leader.group.membership().change(members);
        until(() -> nodes.values().stream()
                .allMatch(node -> isJoint(node)
                        && node.group.log().end().equals(leader.group.log().end())
                        && node.group.log().isIdle()));
        leader.stop();
        intercept = (_, request) -> request;
    }

    private static boolean isJoint(Node node) {
        return !node.group.division().getRaftConf().getPreviousPeers().isEmpty();
    }
}
