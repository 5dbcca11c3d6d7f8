package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.jspecify.annotations.NullMarked;

/** Syncs and cleans up the files of a checkpoint being received. Ratis does neither. */
@NullMarked
final class IncomingCheckpoint {
    private final Path group;
    private final Path staging;

    IncomingCheckpoint(Path group) {
        this.group = group;
        staging = group.resolve("tmp");
    }

    /** Syncs each file as it completes, so that publishing takes about the same time for any size. */
    void chunkReceived(SnapshotChunkProto chunk) throws IOException {
        Path transfer = staging.resolve("snapshot-" + chunk.getRequestId());
        if (chunk.getRequestIndex() == 0) {
            for (Path other : Directories.list(staging, "snapshot-.*")) {
                if (!other.equals(transfer)) {
                    Directories.delete(other);
                }
            }
        }
        for (FileChunkProto part : chunk.getFileChunksList()) {
            Path file = transfer.resolve(group.resolve("sm").relativize(group.resolve(part.getFilename())));
            if (part.getDone() && Files.exists(file)) {
                Durable.sync(file);
            }
        }
    }

    /** Makes all received files durable. Called before Ratis renames them into place. */
    void beforePublish() throws IOException {
        try (Stream<Path> files = Files.walk(staging)) {
            for (Path file : files.toList()) {
                Durable.sync(file);
            }
        }
    }

    void afterPublish() throws IOException {
        Durable.sync(group);
    }
}
