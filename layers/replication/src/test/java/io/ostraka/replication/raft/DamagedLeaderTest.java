package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower catches up although the leader has lost the files that it would send. */
@NullMarked
@Tag("long")
class DamagedLeaderTest extends RaftFixture {
    private Node leader;

    private void start(int megabytes) throws Exception {
        leader = new Node(1);
        leader.create(List.of(leader.member()));
        leader(List.of(leader));
        for (int i = 0; i < megabytes; i++) {
            write(leader, "x".repeat(1 << 20));
        }
    }

    private void restart() throws InterruptedException {
        leader.state.write();
        leader.stop();
        leader.reopen();
        leader(List.of(leader));
    }

    private void assertNewMemberCatchesUp() throws Exception {
        Node added = new Node(2);
        added.create(List.of());
        leader.group.setMembers(List.of(leader.member(), added.member())).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "last");
        until(() -> added.state.texts().equals(leader.state.texts()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCheckpointReplacesAnUnreadableSegment(boolean deleted) throws Exception {
        start(24); // More than Ratis caches.
        Path segment = leader.group.files().closedSegments().get(1);
        assertThat(leader.group.missingFiles()).isEmpty();
        if (deleted) {
            Files.delete(segment);
            assertThat(leader.group.missingFiles()).containsExactly(segment);
        } else {
            byte[] bytes = Files.readAllBytes(segment);
            bytes[bytes.length / 2] ^= 1;
            Files.write(segment, bytes);
        }
        assertNewMemberCatchesUp();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "file before a restart", "directory"})
    void anIncompleteCheckpointIsReplaced(String lost) throws Exception {
        kept = 0;
        start(6);
        leader.group.save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "after");
        until(leader.group::isIdle);
        Path table = leader.group.files().checkpointFiles().getFirst();
        Directories.delete(lost.equals("directory") ? table.getParent().getParent() : table);
        if (lost.endsWith("restart")) {
            restart();
        }
        assertThat(leader.group.missingFiles()).contains(table);
        assertNewMemberCatchesUp();
        assertThat(leader.group.missingFiles()).isEmpty();
    }
}
