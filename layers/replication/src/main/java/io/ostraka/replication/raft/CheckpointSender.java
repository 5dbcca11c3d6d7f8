package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.storage.FileInfo;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends one checkpoint to a follower, without the tables that it has from an interrupted transfer. Single-use. */
@NullMarked
final class CheckpointSender {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointSender.class);

    private final PipelinedAppender appender;
    private final FollowerChannel channel;
    private final RaftContext context;
    private final OutgoingCheckpoint checkpoint;
    private final String transfer;
    private final Deque<CompletableFuture<byte[]>> inFlight = new ArrayDeque<>();
    private long unsentBytes;
    private boolean started;
    private boolean needless;

    CheckpointSender(
            PipelinedAppender appender, FollowerChannel channel, RaftContext context, OutgoingCheckpoint checkpoint) {
        this.appender = appender;
        this.channel = channel;
        this.context = context;
        this.checkpoint = checkpoint;
        transfer = context.ids().uuid().toString();
    }

    void send() throws IOException {
        try {
            sendFiles();
        } catch (IOException e) {
            if (started) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_026,
                        "Sending a checkpoint to member {follower} failed and will resume: {reason}",
                        appender.getFollowerId().toString(),
                        e.getMessage());
            }
            throw e;
        }
        if (!needless) {
            appender.getFollower().setSnapshotIndex(checkpoint.at().getIndex());
            appender.getServer().getRaftServerMetrics().onSnapshotInstalled();
        } else {
            appender.getFollower().setNextIndex(checkpoint.at().getIndex() + 1);
        }
    }

    private void sendFiles() throws IOException {
        InstallSnapshotRequestProto tables = listTables();
        Set<String> kept = resume(tables);
        List<FileInfo> files = checkpoint.files().stream()
                .filter(file -> !kept.contains(name(file)))
                .toList();
        try (var chunks = new CheckpointChunks(transfer, checkpoint.at(), files, context.state())) {
            sendChunks(chunks, tables, kept);
        }
    }

    private void sendChunks(CheckpointChunks chunks, InstallSnapshotRequestProto tables, Set<String> kept)
            throws IOException {
        while (chunks.hasNext()) {
            if (appender.getPrevious(checkpoint.at().getIndex() + 1) == null) {
                throw new IOException("The log after the checkpoint has been truncated");
            }
            long began = context.clock().nanos();
            SnapshotChunkProto chunk = chunks.next();
            // A notification has the same header, term and configuration. The chunk replaces its body.
            InstallSnapshotRequestProto request =
                    appender.newInstallSnapshotNotificationRequest(checkpoint.at()).toBuilder()
                            .setSnapshotChunk(chunk)
                            .build();
            channel.window().await();
            receive(chunk.getDone() || !started);
            if (needless) {
                break;
            }
            // The last chunk publishes the checkpoint, so the omitted tables are added just before it.
            if (chunk.getDone()
                    && !kept.isEmpty()
                    && !resume(tables.toBuilder()
                                    .setSnapshotChunk(tables.getSnapshotChunk().toBuilder()
                                            .setDone(true))
                                    .build())
                            .containsAll(kept)) {
                throw new IOException("The follower has discarded tables of the checkpoint");
            }
            inFlight.add(send(RaftMessages.SNAPSHOT, request));
            unsentBytes = chunks.remainingBytes();
            context.background().pace(began);
        }
        receive(true);
    }

    private String name(FileInfo file) {
        return OutgoingCheckpoint.remotePath(checkpoint.at(), file.getPath()).toString();
    }

    private InstallSnapshotRequestProto listTables() {
        var list = SnapshotChunkProto.newBuilder().setRequestId(transfer).addAllFileChunks(checkpoint.tables());
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setReplyId(appender.getFollowerId().toByteString()))
                .setSnapshotChunk(list)
                .build();
    }

    private Set<String> resume(InstallSnapshotRequestProto tables) throws IOException {
        byte[] reply = FollowerChannel.await(send(RaftMessages.RESUME, tables));
        return RaftMessages.isOk(reply)
                ? SnapshotChunkProto.parseFrom(RaftMessages.body(reply)).getFileChunksList().stream()
                        .map(FileChunkProto::getFilename)
                        .collect(Collectors.toSet())
                : Set.of();
    }

    private CompletableFuture<byte[]> send(byte kind, InstallSnapshotRequestProto request) throws IOException {
        // Ratis gives a request the current term, even after a step-down.
        if (!appender.isRunning()) {
            throw new IOException("This member has stepped down");
        }
        return channel.send(kind, request, RaftConfig.CHECKPOINT_CHUNK_TIMEOUT_MILLIS);
    }

    private void receive(boolean all) throws IOException {
        while (!inFlight.isEmpty() && (all || inFlight.getFirst().isDone())) {
            var reply =
                    InstallSnapshotReplyProto.parseFrom(RaftMessages.checked(FollowerChannel.await(inFlight.remove())));
            needless |= reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED;
            if (!needless && !reply.getServerReply().getSuccess()) {
                appender.onFollowerTerm(reply.getTerm());
                throw new IOException("The follower replied " + reply.getResult());
            }
            appender.recordReply(/* advanced= */ true);
            checkpoint.recordProgress(unsentBytes);
            context.retention()
                    .syncing(
                            appender.getFollowerId().toString(), checkpoint.at().getIndex());
            if (!started) {
                started = true;
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_027,
                        "Sending the checkpoint at index {index} to member {follower}",
                        checkpoint.at().getIndex(),
                        appender.getFollowerId().toString());
            }
        }
    }
}
