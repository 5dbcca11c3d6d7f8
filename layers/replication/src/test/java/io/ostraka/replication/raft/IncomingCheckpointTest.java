package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IncomingCheckpointTest {
    @Test
    void anIncompleteTableCountsTowardsTheSpaceToInstall(@TempDir Path group) throws IOException {
        FileState state = new FileState(group);
        IncomingCheckpoint incoming = new IncomingCheckpoint(group, state);
        state.limitRestoresTo(99);
        assertThat(incoming.hasRoomToInstall()).isTrue();

        Files.write(
                Files.createDirectories(group.resolve("tmp/snapshot-1/checkpoint_1_9"))
                        .resolve("1.sst"),
                new byte[100]);
        assertThat(incoming.hasRoomToInstall()).isFalse();

        state.limitRestoresTo(100);
        assertThat(incoming.hasRoomToInstall()).isTrue();
    }
}
