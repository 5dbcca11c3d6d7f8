package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Checks the state that a change of members or leader leaves behind. */
@Execution(ExecutionMode.CONCURRENT)
class MembershipChangeTest extends RaftFixture {
    private Node leader;
    private Node second;
    private Node third;

    @BeforeEach
    void startLeader() throws Exception {
        times = RaftTimes.DEFAULT;
        electionTimeout = 600_000;
        leader = new Node(1);
        second = new Node(2);
        third = new Node(3);
        leader.create(List.of(leader.member()));
        third.create(List.of());
        leader(List.of(leader));
    }

    @Test
    @Tag("long")
    void aStoppedNonVoterDoesNotBlockAnAddition() throws Exception {
        addNonVoter();
        second.stop();
        until(() -> leader.group.membership().silence().get(second.id) > 2 * times.electionMax());
        for (int i = 0; i < 40; i++) {
            write(leader, "missed");
        }
        setMembers(leader.member(), nonVoter(), third.member());
    }

    @Test
    @Tag("long")
    void aNonVoterKeepsReplicatingAfterAnotherMembersInitialSyncFails() throws Exception {
        addNonVoter();
        third.stop();
        var _ = leader.group.membership().change(List.of(leader.member(), nonVoter(), third.member()));
        until(() -> leader.group.membership().interruptInitialSync());
        write(leader, "after");
        until(() -> second.state.texts().size() == 1);
    }

    @Test
    @Tag("long")
    void aNewMemberIsNotSilentWhileItsFirstEntriesAreInTransit() throws Exception {
        write(leader, "x".repeat(500_000));
        CompletableFuture<Long> sentNanos = new CompletableFuture<>();
        CompletableFuture<Boolean> arrived = new CompletableFuture<>();
        intercept = (_, request) -> {
            if (request.length > 500_000) {
                sentNanos.complete(System.nanoTime());
                arrived.join();
            }
            return request;
        };
        var added = leader.group.membership().change(List.of(leader.member(), third.member()));
        try {
            long sent = sentNanos.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            until(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sent)
                    > leader.group.membership().silence().get(third.id) + 500);
        } finally {
            arrived.complete(true);
        }
        added.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void aRemovedVoterCanReturnAsANonVoterAndBePromoted() throws Exception {
        addVoter();
        setMembers(leader.member());
        second.stop();
        second.reopen();
        setMembers(leader.member(), nonVoter());
        setMembers(leader.member(), second.member());
        until(second.group.membership()::isSettled);
    }

    @Test
    @Tag("long")
    void aVoterThatMissedItsRemovalIsNotShutDownWhileItIsAddedAgain() throws Exception {
        addVoter();
        setMembers(leader.member(), second.member(), third.member());
        write(leader, "before");
        until(() -> third.state.texts().size() == 1);
        third.stop();
        setMembers(leader.member(), second.member());

        leader.group.membership().setConfiguredMembers(List.of(leader.id, second.id, third.id));
        CompletableFuture<byte[]> vote = new CompletableFuture<>();
        intercept = (member, request) -> {
            if (member.equals(leader.id) && request[0] == RaftMessages.VOTE) {
                vote.complete(leader.group.answer(request));
            }
            return request;
        };
        third.reopen();
        var reply = RequestVoteReplyProto.parseFrom(RaftMessages.checked(vote.get(PATIENCE_SECONDS, TimeUnit.SECONDS)));
        assertThat(reply.getShouldShutdown()).isFalse();
        setMembers(leader.member(), second.member(), third.member());
        write(leader, "after");
        until(() -> third.state.texts().size() == 2);
    }

    @Test
    @Tag("long")
    void aNonVoterNoticesItsRemoval() throws Exception {
        addNonVoter();
        setMembers(leader.member(), nonVoter(), third.member());
        third.stop(); // Keeps the change from ending before the non-voter receives it.
        var _ = leader.group.membership().change(List.of(leader.member(), third.member()));
        until(second.group.membership()::isLeaving);
    }

    @Test
    void anAddedVoterSurvivesTheLeadersFailureBeforeItHasTheConfiguration() throws Exception {
        addVoter();
        intercept = (member, request) -> {
            if (member.equals(third.id)
                    && request[0] == RaftMessages.APPEND
                    && AppendEntriesRequestProto.parseFrom(RaftMessages.body(request)).getEntriesList().stream()
                            .anyMatch(entry -> entry.getConfigurationEntry().getPeersCount() == 3)) {
                throw new IOException("connection reset");
            }
            return request;
        };
        setMembers(leader.member(), second.member(), third.member());
        var info = third.group.division().getInfo();
        until(() -> info.getLifeCycleState() == LifeCycle.State.RUNNING);
        second.group.elections().withhold(true);
        leader.stop();
        intercept = (_, request) -> request;
        electionTimeout = 1;
        until(() -> third.group.hasEnded()
                || info.getRoleInfoProto().getFollowerInfo().getLeaderInfo().getLastRpcElapsedTimeMs()
                        > 2 * times.electionMax());
        second.group.elections().withhold(false);
        write(leader(List.of(second, third)), "after");
    }

    @Test
    @Tag("long")
    void aChangeOfTwoVotersIsRejected() throws Exception {
        addVoter();
        setMembers(leader.member(), second.member(), third.member());
        assertThatThrownBy(() -> setMembers(leader.member())).hasMessageContaining("more than one voter");
        assertThat(leader.group.membership().members()).hasSize(3);
    }

    @Test
    @Tag("long")
    void aFormerLeaderKeepsItsServerMetrics() throws Exception {
        addVoter();
        until(second.group.membership()::isSettled);
        leader.group
                .elections()
                .transfer(Optional.of(second.id), TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertThat(leader.group.metrics().getDocument("counts")).containsKey("server_clientWriteRequest");
    }

    private void addVoter() throws Exception {
        second.create(List.of());
        setMembers(leader.member(), second.member());
    }

    private void addNonVoter() throws Exception {
        second.create(List.of(leader.member(), nonVoter()));
        setMembers(leader.member(), nonVoter());
    }

    private RaftMember nonVoter() {
        return new RaftMember(second.id, second.id.toString(), 0, false);
    }

    private void setMembers(RaftMember... members) throws Exception {
        leader.group.membership().change(List.of(members)).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    @Tag("long")
    void aMemberThatIsAlwaysOneRoundTripBehindIsAdded() throws Exception {
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.APPEND
                    && AppendEntriesRequestProto.parseFrom(RaftMessages.body(request))
                                    .getEntriesCount()
                            > 0) {
                writeWhileSoleVoter();
            }
            return request;
        };
        addVoter();
        assertThat(leader.group.membership().members()).hasSize(2);
    }

    /** Commits more entries than Ratis lets a new member lack. */
    private void writeWhileSoleVoter() throws IOException {
        BooleanSupplier sole =
                () -> leader.group.division().getRaftConf().getAllPeers().size() == 1;
        try {
            for (int i = 0; i < 40 && sole.getAsBoolean(); i++) {
                var written = leader.group.propose(leadership(leader), new byte[] {'x'});
                until(() -> written.isDone() || !sole.getAsBoolean());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }
}
