package io.ostraka.replication.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.Clock;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.disk.EmulatedDisk;
import io.ostraka.replication.disk.Loss;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Sends a real follower the requests of a leader, and checks its replies against its disk. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(120)
class FollowerSafetyTest extends RaftFixture {
    private static final RaftMember LEADER = member(2);

    private EmulatedDisk disk;
    private Node follower;

    private static RaftMember member(int number) {
        return new RaftMember(new UUID(1, number), "member" + number, 1, true);
    }

    @BeforeEach
    void start() throws IOException {
        times = new RaftTimes(3_000, 6_000, 50, 150, /* request= */ 300, 8_000);
        disk = new EmulatedDisk(temporary.resolve("disk"), 1);
        follower = new Node(1, disk.mount());
        follower.create(List.of(follower.member(), LEADER));
        assertThat(append(1, null, -1, List.of(configuration(0, follower.member(), LEADER)))
                        .getResult())
                .isEqualTo(AppendResult.SUCCESS);
    }

    @AfterEach
    void removeDisk() {
        disk.close();
    }

    private void restart() {
        Path directory = disk.mount();
        follower.stop();
        follower = new Node(1, directory);
        follower.reopen();
    }

    private static LogEntryProto configuration(long index, RaftMember... members) {
        var peers = Stream.of(members).map(member -> member.peer().getRaftPeerProto());
        return LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(peers.toList()))
                .build();
    }

    private static List<LogEntryProto> entries(long term, long first, long last) {
        return entries(term, first, last, /* origin= */ 1);
    }

    private static List<LogEntryProto> entries(long term, long first, long last, long origin) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> {
                    List<byte[]> proposal = List.of((term + "/" + index).getBytes(UTF_8));
                    byte[] data = RaftEntry.of(term, origin, index, proposal, RaftConfig.PART_BYTES)
                            .getFirst()
                            .encode();
                    return LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                    .setLogData(ByteString.copyFrom(data))
                                    .setClientId(ByteString.copyFrom(new byte[16]))
                                    .setCallId(100 * term + index))
                            .build();
                })
                .toList();
    }

    private RaftRpcRequestProto.Builder header() {
        return RaftMessages.header(
                RaftGroupId.valueOf(INCARNATION),
                LEADER.peerId(),
                follower.member().peerId());
    }

    private byte[] request(long term, TermIndex previous, long commit, List<LogEntryProto> entries) throws IOException {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setLeaderCommit(commit)
                .addAllEntries(entries);
        if (previous != null) {
            request.setPreviousLog(previous.toProto());
        }
        return RaftMessages.encode(RaftMessages.APPEND, request.build());
    }

    private AppendEntriesReplyProto append(long term, TermIndex previous, long commit, List<LogEntryProto> entries)
            throws IOException {
        return AppendEntriesReplyProto.parseFrom(
                RaftMessages.checked(follower.group.answer(request(term, previous, commit, entries))));
    }

    private static TermIndex at(long term, long index) {
        return TermIndex.valueOf(term, index);
    }

    @Test
    void repeatedEntriesAreAcknowledgedOnlyAfterTheirSync() throws Exception {
        disk.stall();
        byte[] request = request(1, at(1, 0), -1, entries(1, 1, 3));
        var first = CompletableFuture.supplyAsync(() -> follower.group.answer(request), Thread::startVirtualThread);
        until(() -> disk.waitingSyncs() > 0 && follower.group.log().end().index() == 3);

        assertThatThrownBy(() -> append(1, at(1, 0), -1, entries(1, 1, 3)))
                .hasMessageContaining("waiting for its disk");
        assertThatThrownBy(() -> append(1, at(1, 3), 3, List.of())).hasMessageContaining("waiting for its disk");
        assertThat(append(1, null, -1, List.of()).getResult()).as("heartbeat").isEqualTo(AppendResult.SUCCESS);
        assertThat(first).isNotDone();

        disk.resume();
        assertThat(RaftMessages.isOk(first.join())).isTrue();
        assertThat(append(1, at(1, 0), -1, entries(1, 1, 3)).getMatchIndex()).isEqualTo(3);
        disk.cut(Loss.EVERYTHING);
        restart();
        assertThat(follower.group.log().end().index()).isEqualTo(3);
    }

    @Test
    void acknowledgedEntriesThatReplacedOthersSurviveAPowerCut() throws Exception {
        append(1, at(1, 0), -1, entries(1, 1, 9));
        append(2, at(1, 9), -1, entries(2, 10, 12));
        assertThat(append(3, at(1, 4), -1, entries(3, 5, 6)).getMatchIndex()).isEqualTo(6);
        disk.cut(Loss.EVERYTHING);
        restart();
        assertThat(follower.group.log().end()).isEqualTo(new LogPosition(INCARNATION, 3, 6));
        assertThat(follower.group.elections().term()).isEqualTo(3);
    }

    @Test
    void aFailedSyncIsNeverAcknowledgedAndLeavesNoHoleAfterARestart() throws Exception {
        disk.failNextSync();
        assertThatThrownBy(() -> append(1, at(1, 0), -1, entries(1, 1, 300))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> append(1, at(1, 0), -1, entries(1, 1, 300))).hasMessageContaining("has failed");

        restart(); // The page cache still has the entries.
        append(1, at(1, 0), -1, entries(1, 1, 300));
        assertThat(append(1, at(1, 300), -1, entries(1, 301, 600)).getMatchIndex())
                .isEqualTo(600);
        disk.cut(Loss.EVERYTHING);
        restart();
        assertThat(follower.group.log().end().index()).isEqualTo(600);
    }

    @Test
    void aLateRepetitionKeepsALaterConfiguration() throws Exception {
        append(1, at(1, 0), -1, entries(1, 1, 2));
        append(1, at(1, 2), -1, List.of(configuration(3, follower.member(), LEADER, member(3))));
        AppendEntriesReplyProto repeated = append(1, at(1, 0), -1, entries(1, 1, 2));
        assertThat(repeated.getMatchIndex()).isEqualTo(2);
        assertThat(repeated.getNextIndex()).isEqualTo(3);
        assertThat(follower.group.membership().members()).hasSize(3);
    }

    private void install(TermIndex position) throws IOException {
        FileState state = new FileState(Files.createDirectory(temporary.resolve("leader")));
        var applied = new LogPosition(INCARNATION, position.getTerm(), position.getIndex());
        state.apply(List.of(new LogEntry(applied, position.getTerm(), "saved".getBytes(UTF_8))));
        Path directory = temporary.resolve("checkpoint");
        state.save(directory);
        var files = new OutgoingCheckpoint("follower", position, directory, Clock.SYSTEM).files();
        try (var chunks = new CheckpointChunks("transfer", position, files, state)) {
            while (chunks.hasNext()) {
                var request = InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(header())
                        .setLeaderTerm(position.getTerm())
                        .setLastRaftConfigurationLogEntryProto(configuration(0, follower.member(), LEADER))
                        .setSnapshotChunk(chunks.next());
                RaftMessages.checked(
                        follower.group.answer(RaftMessages.encode(RaftMessages.SNAPSHOT, request.build())));
            }
        }
    }

    @Test
    void aCheckpointDiscardsALongerLogThatConflictsWithIt() throws Exception {
        append(1, at(1, 0), 2, entries(1, 1, 9));
        install(at(2, 5));
        until(() -> follower.state.restores() == 1);
        assertThat(append(2, at(2, 5), 6, entries(2, 6, 6)).getMatchIndex()).isEqualTo(6);
        assertThat(follower.group.division().getRaftLog().getStartIndex()).isEqualTo(6);

        disk.cut(Loss.EVERYTHING);
        restart();
        assertThat(follower.group.division().getRaftLog().getStartIndex()).isEqualTo(6);
        assertThat(follower.state.texts()).startsWith("saved");
    }

    @Test
    void aCheckpointThatTheLogAlreadyReachesIsDeclined() throws Exception {
        append(1, at(1, 0), 2, entries(1, 1, 9));
        install(at(1, 5));
        assertThat(append(1, at(1, 9), 10, entries(1, 10, 10)).getMatchIndex()).isEqualTo(10);
        until(() -> follower.state.texts().size() == 10);
        assertThat(follower.state.restores()).isZero();
    }

    @Test
    void anotherLeadersEntriesOfTheSameTermShowThatTheMemberHasDiverged() throws Exception {
        append(1, at(1, 0), 9, entries(1, 1, 9));
        assertThatThrownBy(() -> append(1, at(1, 0), 2, entries(1, 1, 2, /* origin= */ 2)))
                .hasMessageContaining("entry 1 of term 1 differs");
        assertDiverged();
    }

    private void assertDiverged() {
        assertThat(follower.group.failure().orElseThrow()).hasMessageContaining("has diverged");
        assertThat(Divergence.isMarked(follower.folder.resolve("raft"))).isTrue();
        assertThatThrownBy(() -> append(3, null, -1, List.of())).hasMessageContaining("has failed");
    }

    @Test
    void aLeaderWithAShorterLogShowsThatTheMemberHasDiverged() throws Exception {
        append(1, at(1, 0), 9, entries(1, 1, 9));
        assertThatThrownBy(() -> append(2, at(1, 4), 4, entries(2, 5, 5))).hasMessageContaining("entry 9 of term 1");
        assertDiverged();
    }

    @Test
    void aLeaderWithALongerLogShowsThatTheMemberHasDiverged() throws Exception {
        append(1, at(1, 0), 9, entries(1, 1, 9));
        assertThat(append(2, at(2, 10), 20, entries(2, 11, 20)).getResult()).isEqualTo(AppendResult.INCONSISTENCY);
        assertThatThrownBy(() -> append(2, at(2, 9), 20, entries(2, 10, 20))).hasMessageContaining("entry 9 of term 2");
        assertDiverged();
    }

    @Test
    void aConflictingCheckpointShowsThatTheMemberHasDiverged() throws Exception {
        append(1, at(1, 0), 9, entries(1, 1, 9));
        assertThatThrownBy(() -> install(at(2, 7))).hasMessageContaining("has diverged");
        assertDiverged();
    }

    @Test
    void theEntriesOfAFormerLeaderAreNoSignOfDivergence() throws Exception {
        append(2, at(1, 0), 3, entries(2, 1, 3));
        assertThat(append(1, at(1, 2), 0, entries(1, 3, 5)).getResult()).isEqualTo(AppendResult.NOT_LEADER);
        assertThat(follower.group.failure()).isEmpty();
        assertThat(follower.group.log().end()).isEqualTo(new LogPosition(INCARNATION, 2, 3));
    }
}
