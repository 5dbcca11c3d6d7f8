package io.ostraka.replication.raft.patch;

import static io.ostraka.replication.raft.patch.PlainRatis.B;
import static io.ostraka.replication.raft.patch.PlainRatis.nonVoter;
import static io.ostraka.replication.raft.patch.PlainRatis.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.Test;

class InitialSyncDefectsTest extends RatisDefects {
    private static final int GAP = 2;

    /** {@link InitialSync#finishIfAdded} */
    @Test
    void theInitialSyncOfANonVoterNeverEnds() throws IOException {
        ratis.lead();
        assertThat(ratis.setMembers(List.of(voter(self)), List.of(nonVoter(B)))
                        .join()
                        .isSuccess())
                .isTrue();
        LogAppender appender = ratis.appenders.get(B);
        assertThat(appender.getLeaderState().isFollowerBootstrapping(appender.getFollower()))
                .isTrue();
    }

    /** {@link InitialSync#addCaughtUp} */
    @Test
    void aMemberThatIsAlwaysOneRoundTripBehindIsNotAdded() throws IOException {
        RaftServerConfigKeys.setStagingCatchupGap(ratis.properties, GAP);
        ratis.lead();
        AtomicInteger roundTrips = new AtomicInteger();
        CompletableFuture<Boolean> addedUnderWrites = new CompletableFuture<>();
        ratis.beforeAppend = _ -> {
            boolean added = ratis.division.getRaftConf().getPeer(B) != null;
            if (added || roundTrips.incrementAndGet() > 5) {
                addedUnderWrites.complete(added);
            } else {
                for (int i = 0; i <= GAP; i++) {
                    write();
                }
            }
        };
        var change = ratis.setMembers(List.of(voter(self), voter(B)), List.of());
        assertThat(addedUnderWrites.join()).isFalse();
        assertThat(change.join().isSuccess()).as("once writes pause").isTrue();
    }

    private void write() {
        try {
            ratis.server.submitClientRequest(RaftClientRequest.newBuilder()
                    .setClientId(ClientId.randomId())
                    .setServerId(self)
                    .setGroupId(ratis.group)
                    .setMessage(Message.valueOf("write"))
                    .setType(RaftClientRequest.writeRequestType())
                    .build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@link InitialSync#interrupt} */
    @Test
    void anInitialSyncPreventsHandoversAndOtherChanges() throws IOException {
        ratis.lead();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        ratis.beforeAppend = _ -> released.join();
        try {
            var _ = ratis.setMembers(List.of(voter(self), voter(B)), List.of());
            assertThat(ratis.server
                            .transferLeadership(
                                    new TransferLeadershipRequest(ClientId.randomId(), self, ratis.group, 1, B, 1))
                            .getException())
                    .hasMessageContaining("reconfiguration in progress");
            assertThatThrownBy(() ->
                            ratis.setMembers(List.of(voter(self)), List.of()).join())
                    .hasMessageContaining("Reconfiguration is already in progress");
        } finally {
            released.complete(true);
        }
    }
}
