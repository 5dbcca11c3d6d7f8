package io.ostraka.replication.raft.patch;

import static io.ostraka.replication.raft.patch.PlainRatis.B;
import static io.ostraka.replication.raft.patch.PlainRatis.C;
import static io.ostraka.replication.raft.patch.PlainRatis.D;
import static io.ostraka.replication.raft.patch.PlainRatis.await;
import static io.ostraka.replication.raft.patch.PlainRatis.configuration;
import static io.ostraka.replication.raft.patch.PlainRatis.inBackground;
import static io.ostraka.replication.raft.patch.PlainRatis.nonVoter;
import static io.ostraka.replication.raft.patch.PlainRatis.voter;
import static io.ostraka.replication.raft.patch.PlainRatis.waitsIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.junit.jupiter.api.Test;

class ElectionDefectsTest extends RatisDefects {
    private void follow(RaftPeer... members) throws IOException {
        ratis.open(members);
        ratis.follow(List.of(members), List.of());
    }

    /** {@link OutdatedVoter} */
    @Test
    void aVoterRejectsACandidateThatWasAddedInItsAbsence() throws IOException {
        follow(voter(self), voter(B), voter(C));
        assertThat(ratis.vote(D, 2, 9).getServerReply().getSuccess()).isFalse();
        assertThat(ratis.vote(C, 2, 9).getServerReply().getSuccess()).isTrue();
    }

    /** {@link OutdatedVoter} */
    @Test
    void aMemberThatMissedItsPromotionDoesNotVote() throws IOException {
        follow(nonVoter(self), voter(B), voter(C));
        assertThatThrownBy(() -> ratis.vote(C, 2, 9)).hasMessageContaining("Unexpected role LISTENER");
    }

    /** {@link JointConfiguration#activateNewVoter} */
    @Test
    void aPromotedMemberStaysANonVoterInTheJointConfiguration() throws IOException {
        ratis.open(nonVoter(self), voter(B));
        ratis.follow(List.of(voter(self), voter(B)), List.of(nonVoter(self), voter(B)));
        assertThat(ratis.division.getInfo().isListener()).isTrue();
    }

    /** {@link JointConfiguration#activateNewVoter} */
    @Test
    void anAddedMemberHasNoElectionTimerInTheJointConfiguration() throws IOException {
        ratis.open();
        var joint = configuration(0, List.of(voter(self), voter(B)), List.of(voter(B)));
        ratis.server.appendEntries(ratis.append(1, joint).setInitializing(true).build());
        assertThat(ratis.division.getRaftConf().getPeer(self)).isNotNull();
        assertThat(ratis.threads("FollowerState")).isEmpty();
        assertThatThrownBy(() -> ratis.vote(B, 2, 0)).hasMessageContaining("STARTING");
    }

    /** {@link JointConfiguration#leaveAsCandidate} */
    @Test
    void theWinnerCannotLeadWhileAMemberIsBothVoterAndNonVoter() throws IOException {
        ratis.open(voter(self), voter(B), nonVoter(C));
        ratis.follow(List.of(voter(self), voter(B), voter(C)), List.of(voter(self), voter(B), nonVoter(C)));
        ratis.startElection();
        await(() -> ratis.threads("LeaderElection").isEmpty());
        assertThat(ratis.division.getInfo().isLeader()).isTrue();
        assertThat(ratis.threads("LeaderStateImpl"))
                .as("the leader's event thread")
                .isEmpty();
    }

    /** {@link DemotionGuard} */
    @Test
    void aDemotedMemberClosesAtItsElectionTimeout() throws IOException {
        follow(voter(self), voter(B));
        ratis.server.appendEntries(ratis.append(1, configuration(1, List.of(nonVoter(self), voter(B)), List.of()))
                .build());
        assertThat(ratis.division.getInfo().isFollower())
                .as("its timer still runs")
                .isTrue();
        ratis.startElection();
        await(() -> !ratis.division.getInfo().isAlive());
    }

    /** {@code RaftRequestHandler.vote} */
    @Test
    void theLeaderShutsDownAMemberThatMissedItsDemotion() throws IOException {
        ratis.lead();
        assertThat(ratis.setMembers(List.of(voter(self), voter(B)), List.of())
                        .join()
                        .isSuccess())
                .isTrue();
        assertThat(ratis.setMembers(List.of(voter(self)), List.of(nonVoter(B)))
                        .join()
                        .isSuccess())
                .isTrue();
        assertThat(ratis.vote(B, 1, 0).getShouldShutdown()).isTrue();
    }

    /** {@link ElectionTimer#extendElection}, {@code LeaderMonitor} and {@code PipelinedAppender.getFollower} */
    @Test
    void theElectionTimeoutCannotBeRaised() throws IOException {
        ratis.setTimeouts(600_000, 20);
        ratis.beforeVote = request -> {
            while (!request.getPreVote() && !Thread.currentThread().isInterrupted()) {
                LockSupport.park(); // The end of its round interrupts the request.
            }
        };
        ratis.open(voter(self), voter(B));
        ratis.awaitThreadIn(
                "FollowerState", "TimeDuration.sleep"); // After the append, it would choose the short timeout.
        ratis.follow(List.of(voter(self), voter(B)), List.of());
        ratis.setTimeouts(600_000, 600_000);
        assertThat(ratis.vote(B, 2, 0).getServerReply().getSuccess())
                .as("ends the first election")
                .isTrue();
        await(() -> ratis.division.getInfo().getCurrentTerm() > 4);
    }

    /** {@link ElectionTimer#prepareForPromotion} */
    @Test
    void aPromotionDeadlocksWithTheElectionTimer() throws Exception {
        ratis.setTimeouts(20, 20);
        follow(nonVoter(self), voter(B));
        Thread timer = ratis.threads("FollowerState").getFirst();
        var promotion = ratis.append(1, configuration(1, List.of(voter(self), voter(B)), List.of()))
                .build();
        AtomicReference<Thread> appender = new AtomicReference<>();
        var appended = inBackground(
                () -> {
                    RaftServer.Division division = ratis.division;
                    synchronized (division) { // The timer expires just after the append has taken this lock.
                        await(() -> timer.getState() == Thread.State.BLOCKED
                                && timer.getStackTrace()[0].getClassName().endsWith("FollowerState"));
                        return ratis.server.appendEntries(promotion);
                    }
                },
                appender::set);
        await(() -> waitsIn(appender.get(), "updateConfiguration") || appended.isDone());
        assertThat(appended).isNotDone();
        assertThat(timer.getState()).isEqualTo(Thread.State.BLOCKED);

        Field stopped = timer.getClass().getDeclaredField("stopped");
        stopped.setAccessible(true);
        ((CompletableFuture<?>) stopped.get(timer)).complete(null);
        appended.join();
    }

    /** {@code DurabilityGate.withSyncedLog} */
    @Test
    void aMemberAcknowledgesAnEntryAfterVotingForACandidateWithoutIt() throws IOException {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        ratis.beforeVote = _ -> released.join();
        follow(voter(self), voter(B), voter(C));
        ratis.startElection();
        // Before its poll for votes, the election would notice the append and end at once.
        ratis.awaitThreadIn("LeaderElection", "LeaderElection$Executor.poll");
        // Ratis accepts the append, and stores its entry only when its own election has ended.
        var append = ratis.append(2, LogProtoUtils.toLogEntryProto(0, 2, 1)).build();
        var appended = inBackground(() -> ratis.server.appendEntries(append), _ -> {});
        await(ratis.division.getInfo()::isFollower);
        boolean granted = ratis.vote(C, 3, 0).getServerReply().getSuccess();
        released.complete(true);
        assertThat(granted).isTrue();
        assertThat(appended.join().getServerReply().getSuccess()).isTrue();
    }

    /** {@code RaftRequestHandler.checkRecipient} */
    @Test
    void aMemberAcknowledgesARequestForAnother() throws IOException {
        follow(voter(self), voter(B), voter(C));
        var request = ratis.append(1).setServerRequest(ratis.from(B).setReplyId(C.toByteString()));
        assertThat(ratis.server.appendEntries(request.build()).getServerReply().getSuccess())
                .isTrue();
    }

    /** Equal priorities: this member would veto even while it is frozen. */
    @Test
    void aHigherPriorityRejectsACandidateWithTheSameLog() throws IOException {
        follow(RaftPeer.newBuilder(voter(self)).setPriority(1).build(), voter(B), voter(C));
        assertThat(ratis.vote(C, 2, 0).getServerReply().getSuccess()).isFalse();
    }

    /** {@link Handover} */
    @Test
    void aHandoverThatFailsAtOnceStaysPending() throws IOException {
        leadWithASuccessorThatFailsAtOnce();
        assertThat(ratis.server.transferLeadership(handoverTo(B)).getException())
                .hasMessageContaining("COMPLETED_EXCEPTIONALLY");
        assertThat(write().getException()).isInstanceOf(LeaderSteppingDownException.class);
    }

    @Test
    void theCorrectedHandoverLetsWritesContinue() throws IOException {
        leadWithASuccessorThatFailsAtOnce();
        assertThat(Handover.start(ratis.server, handoverTo(B)).join().getException())
                .hasMessageContaining("COMPLETED_EXCEPTIONALLY");
        assertThat(write().getException()).isNull();
    }

    private void leadWithASuccessorThatFailsAtOnce() throws IOException {
        ratis.lead();
        assertThat(ratis.setMembers(List.of(voter(self), voter(B)), List.of())
                        .join()
                        .isSuccess())
                .isTrue();
        await(() -> ratis.division.getInfo().getFollowerMatchIndices()[0]
                == ratis.division.getRaftLog().getNextIndex() - 1);
        RatisInternals.wrapExecutor(ratis.division, _ -> MoreExecutors.newDirectExecutorService());
    }

    private TransferLeadershipRequest handoverTo(RaftPeerId successor) {
        return new TransferLeadershipRequest(ClientId.randomId(), self, ratis.group, 1, successor, 60_000);
    }

    private RaftClientReply write() throws IOException {
        return ratis.server.submitClientRequest(RaftClientRequest.newBuilder()
                .setClientId(ClientId.randomId())
                .setServerId(self)
                .setGroupId(ratis.group)
                .setMessage(Message.valueOf("write"))
                .setType(RaftClientRequest.writeRequestType())
                .build());
    }
}
