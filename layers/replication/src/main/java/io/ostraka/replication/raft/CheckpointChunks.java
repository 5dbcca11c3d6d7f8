package io.ostraka.replication.raft;

import io.ostraka.replication.ReplicatedState;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a checkpoint's files in chunks. Other threads verify the next few files, so that damage does not spread and the chunks
 * come from the page cache. Ratis's own iterator cannot be closed, so a failed transfer would leave a file open.
 */
@NullMarked
final class CheckpointChunks implements Closeable {
    private static final int CHUNK_BYTES = 1 << 20;

    private static final int FILES_AHEAD = 4;

    /** A file of the checkpoint is missing or damaged. */
    static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        UnreadableException(Path file, Throwable cause) {
            super(file + " is unreadable (" + cause.getMessage() + ")", cause);
        }
    }

    private final Deque<FileInfo> remaining;
    private final Iterator<FileInfo> unverified;
    private final Deque<Future<?>> verifications = new ArrayDeque<>();
    private final ExecutorService verifiers = Executors.newFixedThreadPool(
            FILES_AHEAD,
            Thread.ofPlatform().daemon().name("checkpoint-verify-", 0).factory());
    private final ReplicatedState state;
    private final TermIndex position;
    private final SnapshotChunkProto.Builder template;
    private @Nullable FileChunkReader reader;
    private int index;
    private long readBytes;

    CheckpointChunks(String transfer, TermIndex position, List<FileInfo> files, ReplicatedState state) {
        this.position = position;
        this.state = state;
        remaining = new ArrayDeque<>(files);
        unverified = files.iterator();
        template = SnapshotChunkProto.newBuilder()
                .setRequestId(transfer)
                .setTermIndex(position.toProto())
                .setTotalSize(files.stream().mapToLong(FileInfo::getFileSize).sum());
    }

    boolean hasNext() {
        return !remaining.isEmpty();
    }

    long remainingBytes() {
        return template.getTotalSize() - readBytes;
    }

    SnapshotChunkProto next() throws IOException {
        FileInfo file = remaining.getFirst();
        FileChunkProto data;
        try {
            if (reader == null) {
                verifyAhead();
                verifications.remove().get();
                reader = FileChunkReader.newInstance(file, OutgoingCheckpoint.remotePath(position, file.getPath()));
            }
            data = reader.readFileChunk(CHUNK_BYTES);
        } catch (IOException | ExecutionException e) {
            throw new UnreadableException(file.getPath(), Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while verifying " + file.getPath(), e);
        }
        readBytes += data.getData().size();
        if (data.getDone()) {
            closeFile();
            remaining.removeFirst();
        }
        return template.clone()
                .setRequestIndex(index++)
                .addFileChunks(data)
                .setDone(!hasNext())
                .build();
    }

    private void verifyAhead() {
        while (verifications.size() < FILES_AHEAD && unverified.hasNext()) {
            Path file = unverified.next().getPath();
            verifications.add(verifiers.submit(() -> {
                state.verifySaved(file);
                return true;
            }));
        }
    }

    @Override
    public void close() throws IOException {
        verifiers.close();
        closeFile();
    }

    private void closeFile() throws IOException {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }
}
