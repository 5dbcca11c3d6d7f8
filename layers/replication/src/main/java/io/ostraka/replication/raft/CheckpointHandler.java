package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.LogEdits;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/** Stores the chunks of a leader's checkpoint, and confirms the last one once the checkpoint is on disk. Thread-safe. */
@NullMarked
final class CheckpointHandler {
    private final DurabilityGate gate;
    private final LogDirectory directory;
    private final Divergence divergence;
    private final Consumer<Throwable> onFailure;
    private boolean closed;

    CheckpointHandler(
            DurabilityGate gate, LogDirectory directory, Divergence divergence, Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.gate = gate;
        this.directory = directory;
        this.divergence = divergence;
    }

    InstallSnapshotReplyProto install(RaftServer.Division division, InstallSnapshotRequestProto request)
            throws IOException {
        return gate.withSyncedLog(division.getRaftLog(), () -> store(division, request));
    }

    private synchronized InstallSnapshotReplyProto store(
            RaftServer.Division division, InstallSnapshotRequestProto request) throws IOException {
        if (closed) {
            throw new IOException("This member is shutting down");
        }
        var chunk = request.getSnapshotChunk();
        TermIndex position = TermIndex.valueOf(chunk.getTermIndex());
        divergence.check(division, request.getLeaderTerm(), List.of(position));
        if (division.getRaftLog().contains(position)) {
            commit(division.getRaftLog(), position);
        } else if (chunk.getDone()) {
            removeConflictingEntries(division, position);
        }
        var reply = division.getRaftServer().installSnapshot(withSafeConfiguration(division, request));
        if (chunk.getDone()) {
            directory.syncAll();
        }
        return reply;
    }

    /** Makes Ratis decline a checkpoint that the log already reaches. Installing it would set the flush index back. */
    private static void commit(RaftLog log, TermIndex checkpoint) throws IOException {
        var _ = log.updateCommitIndex(checkpoint.getIndex(), checkpoint.getTerm(), /* isLeader= */ true);
        if (log.getLastCommittedIndex() < checkpoint.getIndex()) {
            throw new IOException("The log is busy");
        }
    }

    /**
     * Raft discards a log that conflicts with a checkpoint. Ratis does so only if the log ends before it, and would otherwise
     * replicate the uncommitted entries as a later leader.
     */
    private void removeConflictingEntries(RaftServer.Division division, TermIndex checkpoint) throws IOException {
        long index = checkpoint.getIndex();
        RaftLog log = division.getRaftLog();
        if (log.getTermIndex(index) != null && index > log.getLastCommittedIndex()) {
            var _ = directory.truncate(index, () -> truncate(division, index));
        }
    }

    /** Ratis ignores an I/O error of a truncation, which only the unchanged flush index reveals. */
    private long truncate(RaftServer.Division division, long index) throws IOException {
        long last = gate.awaitWrite(division, LogEdits.truncate(division, index));
        if (division.getRaftLog().getFlushIndex() >= index) {
            IOException failure = new IOException("Cannot truncate the Raft log at entry " + index);
            onFailure.accept(failure);
            throw failure;
        }
        return last;
    }

    /** Ratis adopts and stores the configuration of every chunk, even of one that it rejects as outdated. */
    private static InstallSnapshotRequestProto withSafeConfiguration(
            RaftServer.Division division, InstallSnapshotRequestProto request) {
        var chunk = request.getSnapshotChunk();
        long index = chunk.getTermIndex().getIndex();
        LogEntryProto configuration = request.getLastRaftConfigurationLogEntryProto();
        boolean outdated = request.getLeaderTerm() < division.getInfo().getCurrentTerm()
                || index <= division.getRaftLog().getLastCommittedIndex();
        boolean repeated = chunk.getRequestIndex() > 0
                && !chunk.getDone()
                && division.getRaftConf().equals(LogProtoUtils.toRaftConfiguration(configuration));
        var safe = request.toBuilder();
        if (outdated || repeated) {
            safe.clearLastRaftConfigurationLogEntryProto();
        } else if (chunk.getDone()
                && configuration.getIndex() > index
                && division.getRaftLog().getTermIndex(index) == null) {
            // The next append discards all configurations after the checkpoint, which could leave none.
            // Ratis cannot start if its log has another configuration at the same index.
            safe.getLastRaftConfigurationLogEntryProtoBuilder().setIndex(index);
        }
        return safe.build();
    }

    /** Waits for the current chunk and rejects later ones, which Ratis could publish after it has closed. */
    synchronized void close() {
        closed = true;
    }
}
