package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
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

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "emptied", "truncated"})
    void aCheckpointThatIsDamagedDuringItsTransferIsReplaced(String damage) throws Exception {
        start(1);
        leader.group.log().truncate();
        intercept = (_, request) -> {
            if (request[0] == RaftMessages.RESUME && leader.state.saves() == 1) {
                Path table = leader.list("tmp").getFirst().resolve(FileState.TABLES.getLast());
                if (damage.equals("deleted")) {
                    Files.delete(table);
                } else {
                    Files.write(table, new byte[damage.equals("truncated") ? 1 : 0]);
                }
            }
            return request;
        };
        assertNewMemberCatchesUp();
        assertThat(leader.state.saves()).isEqualTo(2);
    }
}
