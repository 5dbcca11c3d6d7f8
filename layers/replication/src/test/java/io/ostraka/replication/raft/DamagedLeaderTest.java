package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
        leader.group
                .membership()
                .change(List.of(leader.member(), added.member()))
                .get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "last");
        until(() -> added.state.texts().equals(leader.state.texts()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "changed", "halved", "emptied", "zeroed"})
    void aCheckpointReplacesAnUnreadableSegment(String damage) throws Exception {
        start(24); // More than Ratis caches.
        Path segment = leader.group.files().closedSegments().get(1);
        assertThat(leader.group.log().missingFiles()).isEmpty();
        if (damage.equals("deleted")) {
            Files.delete(segment);
            assertThat(leader.group.log().missingFiles()).containsExactly(segment);
        } else {
            byte[] bytes = Files.readAllBytes(segment);
            bytes[bytes.length / 2] ^= 1;
            Files.write(
                    segment,
                    switch (damage) {
                        case "halved" -> Arrays.copyOf(bytes, bytes.length / 2);
                        case "emptied" -> new byte[0];
                        case "zeroed" -> new byte[bytes.length];
                        default -> bytes;
                    });
        }
        assertNewMemberCatchesUp();
    }

    @Test
    void aSecondCheckpointFollowsIfTheLogAfterTheFirstIsUnreadable() throws Exception {
        kept = 0;
        start(6);
        leader.group.log().save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        for (int i = 0; i < 24; i++) {
            write(leader, "x".repeat(1 << 20));
        }
        for (Path segment : leader.group.files().closedSegments()) {
            Files.write(segment, new byte[0]);
        }
        assertNewMemberCatchesUp();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "file before a restart", "directory"})
    void anIncompleteCheckpointIsReplaced(String lost) throws Exception {
        kept = 0;
        start(6);
        leader.group.log().save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "after");
        until(leader.group.log()::isIdle);
        Path table = leader.group.files().checkpointFiles().getFirst();
        Directories.delete(lost.equals("directory") ? table.getParent().getParent() : table);
        if (lost.endsWith("restart")) {
            restart();
        }
        assertThat(leader.group.log().missingFiles()).contains(table);
        assertNewMemberCatchesUp();
        assertThat(leader.group.log().missingFiles()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"truncated", "emptied before a restart", "unreadable table"})
    void aDamagedCheckpointIsReplacedEvenDuringItsTransfer(String damage) throws Exception {
        kept = 0;
        start(6);
        leader.group.log().save().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        write(leader, "after");
        until(leader.group.log()::isIdle);
        List<Path> files = leader.group.files().checkpointFiles();
        if (damage.equals("unreadable table")) {
            Files.delete(files.getFirst());
            Files.createDirectory(files.getFirst());
        } else {
            Files.write(files.getLast(), new byte[damage.equals("truncated") ? 1 : 0]);
        }
        if (damage.endsWith("restart")) {
            restart();
        }
        assertNewMemberCatchesUp();
    }
}
