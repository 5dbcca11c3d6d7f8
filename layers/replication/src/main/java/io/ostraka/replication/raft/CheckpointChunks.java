package io.ostraka.replication.raft;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileChunkReader;
import org.apache.ratis.server.storage.FileInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads a checkpoint's files in chunks. Ratis's own iterator cannot be closed, so a failed transfer would leave a file open. */
@NullMarked
final class CheckpointChunks implements Closeable {
    private static final int CHUNK_BYTES = 1 << 20;

    private final Deque<FileInfo> remaining;
    private final Path group;
    private final SnapshotChunkProto.Builder template;
    private @Nullable FileChunkReader reader;
    private int index;

    /** The chunks name each file relative to {@code group}, an absolute path. */
    CheckpointChunks(String transfer, TermIndex position, List<FileInfo> files, Path group) {
        this.group = group;
        remaining = new ArrayDeque<>(files);
        template = SnapshotChunkProto.newBuilder()
                .setRequestId(transfer)
                .setTermIndex(position.toProto())
                .setTotalSize(files.stream().mapToLong(FileInfo::getFileSize).sum());
    }

    boolean hasNext() {
        return !remaining.isEmpty();
    }

    SnapshotChunkProto next() throws IOException {
        FileChunkProto data;
        try {
            if (reader == null) {
                FileInfo file = remaining.getFirst();
                reader = FileChunkReader.newInstance(
                        file, group.relativize(file.getPath().toAbsolutePath()));
            }
            data = reader.readFileChunk(CHUNK_BYTES);
        } catch (IOException e) {
            throw new IOException("the checkpoint in " + group + " is unreadable (" + e + ")", e);
        }
        if (data.getDone()) {
            close();
            remaining.removeFirst();
        }
        return template.clone()
                .setRequestIndex(index++)
                .addFileChunks(data)
                .setDone(!hasNext())
                .build();
    }

    @Override
    public void close() throws IOException {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }
}
