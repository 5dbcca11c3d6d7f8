package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class CheckpointChunksTest {
    @TempDir
    Path group;

    private CheckpointChunks chunks() throws IOException {
        Path directory = Files.createDirectories(group.resolve("sm"));
        List<FileInfo> files = List.of(
                new FileInfo(Files.write(directory.resolve("large"), new byte[(1 << 20) + 1]), null),
                new FileInfo(Files.createFile(directory.resolve("empty")), null));
        return new CheckpointChunks("transfer", TermIndex.valueOf(1, 2), files, new FileState(group));
    }

    @Test
    void onlyTheLastChunkOfTheLastFileEndsTheTransfer() throws IOException {
        List<String> read = new ArrayList<>();
        try (CheckpointChunks chunks = chunks()) {
            while (chunks.hasNext()) {
                SnapshotChunkProto chunk = chunks.next();
                FileChunkProto file = chunk.getFileChunks(0);
                read.add(chunk.getRequestIndex() + " " + file.getFilename() + " "
                        + file.getData().size() + " " + chunk.getDone());
            }
        }
        assertThat(read)
                .containsExactly(
                        "0 sm/checkpoint_1_2/large 1048576 false",
                        "1 sm/checkpoint_1_2/large 1 false",
                        "2 sm/checkpoint_1_2/empty 0 true");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anAbandonedTransferClosesItsFile() throws IOException {
        try (CheckpointChunks chunks = chunks()) {
            assertThat(chunks.next().getFileChunks(0).getDone()).isFalse();
            assertThat(OpenFiles.named("large", group)).hasSize(1);
        }
        assertThat(OpenFiles.named("large", group)).isEmpty();
    }

    @Test
    void aMissingFileIsNamed() throws IOException {
        try (CheckpointChunks chunks = chunks()) {
            Files.delete(group.resolve("sm/large"));
            assertThatThrownBy(chunks::next).hasMessageContainingAll("is unreadable", "sm/large");
        }
    }
}
