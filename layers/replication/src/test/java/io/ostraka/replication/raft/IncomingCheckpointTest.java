package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncomingCheckpointTest {
    @Test
    void onlyALaterPrimaryEndsAStagedTransfer(@TempDir Path group) throws IOException {
        IncomingCheckpoint incoming = new IncomingCheckpoint(group, null);
        Path staged = Files.createDirectories(group.resolve("tmp/snapshot-a"));
        incoming.startedIn(3, SnapshotChunkProto.newBuilder().setRequestId("a").build());
        incoming.entriesStored(3);
        assertThat(staged).exists();
        incoming.entriesStored(4);
        assertThat(staged).doesNotExist();
    }
}
