package io.ostraka.replication.raft.patch;

import static io.ostraka.replication.raft.patch.PlainRatis.B;
import static io.ostraka.replication.raft.patch.PlainRatis.await;
import static io.ostraka.replication.raft.patch.PlainRatis.configuration;
import static io.ostraka.replication.raft.patch.PlainRatis.inBackground;
import static io.ostraka.replication.raft.patch.PlainRatis.nonVoter;
import static io.ostraka.replication.raft.patch.PlainRatis.voter;
import static io.ostraka.replication.raft.patch.PlainRatis.waitsIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.replication.raft.OpenFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.ResourceLock;

class StorageDefectsTest extends RatisDefects {
    private static final String WRITER_HOOK = "SegmentedRaftLogWorker.runWorker";

    private void follow() throws IOException {
        ratis.open(voter(self), voter(B));
        ratis.follow(List.of(voter(self), voter(B)), List.of());
    }

    private Path file(String name) {
        return ratis.division
                .getRaftStorage()
                .getStorageDir()
                .getRoot()
                .toPath()
                .resolve(name);
    }

    /** Makes each write of the term fail, until the returned directory is deleted. */
    private Path blockTermFile() throws IOException {
        return Files.createDirectory(file("current/raft-meta.tmp"));
    }

    /** {@link TermFile#flush} */
    @Test
    void aFailedWriteOfTheTermIsNotRetried() throws IOException {
        follow();
        Path obstacle = blockTermFile();
        var append = ratis.append(5, LogProtoUtils.toLogEntryProto(0, 5, 1)).build();
        assertThatThrownBy(() -> ratis.server.appendEntries(append)).hasMessageContaining("raft-meta.tmp");
        Files.delete(obstacle);
        assertThat(ratis.server.appendEntries(append).getServerReply().getSuccess())
                .isTrue();
        assertThat(Files.readAllLines(file("current/raft-meta"))).contains("term=1");
    }

    /** {@link TermFile#resumeElections} */
    @Test
    void aCandidateThatCannotStoreItsTermStopsForGood() throws IOException {
        ratis.setTimeouts(20, 20);
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        ratis.beforeVote = _ -> blocked.join();
        ratis.open(voter(self), voter(B));
        blockTermFile();
        blocked.complete(true);
        await(() -> ratis.division.getInfo().getCurrentTerm() == 1
                && ratis.threads("LeaderElection").isEmpty());
        assertThat(ratis.division.getInfo().isCandidate()).isTrue();
        await(() -> ratis.threads("FollowerState").isEmpty());
    }

    /** {@link CacheEviction} */
    @Test
    void closingTheLogDeadlocksWithItsCacheEviction() throws Exception {
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(ratis.properties, SizeInBytes.valueOf(1));
        follow();
        RaftLogBase log = (RaftLogBase) ratis.division.getRaftLog();
        Thread eviction = ratis.threads("cacheEviction").getFirst();
        AtomicReference<Thread> closer = new AtomicReference<>();
        CompletableFuture<Boolean> closed;
        await(() -> waitsIn(eviction, "await"));
        try (AutoCloseableLock _ = log.readLock()) { // The lock is fair, so the closer gets it first.
            closed = inBackground(
                    () -> {
                        log.close();
                        return true;
                    },
                    closer::set);
            await(() -> waitsIn(closer.get(), "writeLock"));
            RatisInternals.cacheEviction(log).signal();
            await(() -> waitsIn(eviction, "writeLock"));
        }
        await(() -> (waitsIn(closer.get(), "join") && waitsIn(eviction, "writeLock")) || closed.isDone());
        assertThat(closed).isNotDone();
        closer.get().interrupt();
        closer.get().join();
    }

    /** {@code DurabilityGate.awaitWrite} */
    @Test
    @ResourceLock(WRITER_HOOK)
    void anAppendThatIsQueuedAtShutdownGetsNoReply() throws Exception {
        Thread closer = Thread.currentThread();
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        CodeInjectionForTesting.put(WRITER_HOOK, (member, _, _) -> {
            if (self.toString().equals(String.valueOf(member))) {
                writer.complete(Thread.currentThread());
                await(() -> isStoppingWriter(closer));
            }
            return false;
        });
        ratis.open(voter(self), voter(B));
        var reply = ((RaftServerAsynchronousProtocol) ratis.division)
                .appendEntriesAsync(
                        ratis.append(1, LogProtoUtils.toLogEntryProto(0, 1, 0)).build());

        ratis.division.close();
        writer.join().join();
        assertThat(reply).isNotDone();
    }

    /** {@code DurabilityGate.withSyncedLog}, which replaces the setting that would make a repeated append wait. */
    @Test
    @ResourceLock(WRITER_HOOK)
    void aRepeatedAppendIsAcknowledgedFromMemory() throws Exception {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        CodeInjectionForTesting.put(
                WRITER_HOOK, (member, _, _) -> self.toString().equals(String.valueOf(member)) && released.join());
        try {
            ratis.open(voter(self), voter(B));
            var append = ratis.append(1, LogProtoUtils.toLogEntryProto(0, 1, 0)).build();
            var first = ((RaftServerAsynchronousProtocol) ratis.division).appendEntriesAsync(append);
            assertThat(ratis.server.appendEntries(append).getMatchIndex()).isZero();
            assertThat(first).isNotDone();
        } finally {
            released.complete(true);
        }
    }

    /** {@code AppendHandler.confirm} */
    @Test
    void aRepeatedAppendRemovesALaterConfiguration() throws IOException {
        follow();
        var append = ratis.append(1, LogProtoUtils.toLogEntryProto(0, 1, 1)).build();
        ratis.server.appendEntries(append);
        ratis.server.appendEntries(ratis.append(
                        1, configuration(2, List.of(voter(self), voter(B), voter(PlainRatis.C)), List.of()))
                .build());
        ratis.server.appendEntries(append);
        assertThat(ratis.division.getRaftLog().getNextIndex()).isEqualTo(3);
        assertThat(ratis.division.getRaftConf().getCurrentPeers()).hasSize(2);
    }

    /** {@code CheckpointHandler.removeConflictingEntries}. Ratis passes only the checkpoint's index to its log. */
    @Test
    void aCheckpointLeavesTheEntriesOfALongerLog() throws IOException {
        follow();
        for (int index = 1; index < 5; index++) {
            ratis.server.appendEntries(
                    ratis.append(1, LogProtoUtils.toLogEntryProto(0, 1, index)).build());
        }
        RaftLog log = ratis.division.getRaftLog();
        log.onSnapshotInstalled(2).join();
        assertThat(log.getTermIndex(2)).isEqualTo(TermIndex.valueOf(1, 2));
        assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 4));
    }

    private static boolean isStoppingWriter(Thread closer) {
        return Stream.of(closer.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("shutdownAndWait"));
    }

    private InstallSnapshotRequestProto.Builder checkpoint(long term) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(ratis.from(B))
                .setLeaderTerm(term)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(new UUID(1, 1).toString())
                        .setTermIndex(TermIndex.valueOf(1, 9).toProto())
                        .addFileChunks(FileChunkProto.newBuilder()
                                .setFilename("sm/state")
                                .setData(ByteString.copyFromUtf8("state"))));
    }

    /** {@code CheckpointHandler.withSafeConfiguration} */
    @Test
    void aRejectedCheckpointChunkReplacesTheConfiguration() throws IOException {
        follow();
        var outdated =
                checkpoint(0).setLastRaftConfigurationLogEntryProto(configuration(0, List.of(voter(self)), List.of()));
        assertThat(ratis.server.installSnapshot(outdated.build()).getResult())
                .isEqualTo(InstallSnapshotResult.NOT_LEADER);
        assertThat(ratis.division.getRaftConf().getCurrentPeers()).hasSize(1);
    }

    /** {@code CheckpointHandler.close} */
    @Test
    void aCheckpointChunkIsWrittenAfterTheShutdown() throws IOException {
        follow();
        AtomicReference<Thread> installer = new AtomicReference<>();
        CompletableFuture<InstallSnapshotReplyProto> installed;
        RaftServer.Division division = ratis.division;
        synchronized (division) {
            installed = inBackground(
                    () -> ratis.server.installSnapshot(checkpoint(1).build()), installer::set);
            await(() -> installer.get().getState() == Thread.State.BLOCKED
                    && installer.get().getStackTrace()[0].getMethodName().equals("checkAndInstallSnapshot"));
            ratis.division.close();
        }
        assertThat(installed.join().getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
    }

    /** {@code CheckpointChunks} */
    @Test
    @EnabledOnOs(OS.LINUX)
    void anAbandonedCheckpointTransferCannotCloseItsFile() throws IOException {
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(ratis.properties, SizeInBytes.valueOf(1));
        ratis.lead();
        ratis.setMembers(List.of(voter(self)), List.of(nonVoter(B))).join();
        FileInfo table = new FileInfo(Files.writeString(file("table"), "ab"), null);
        var requests = ratis.appenders
                .get(B)
                .newInstallSnapshotRequests("transfer", new FileListSnapshotInfo(List.of(table), 1, 1));
        var chunks = requests.iterator();
        chunks.next();
        assertThat(OpenFiles.named("table", directory)).hasSize(1);
        assertThat(List.of(requests, chunks)).noneMatch(AutoCloseable.class::isInstance);
        chunks.next();
    }

    /** {@code RaftConfig.properties} */
    @Test
    void aCommaSplitsTheStorageDirectory() {
        RaftServerConfigKeys.setStorageDir(ratis.properties, List.of(new File("one,two")));
        assertThat(RaftServerConfigKeys.storageDir(ratis.properties)).hasSize(2);
    }
}
