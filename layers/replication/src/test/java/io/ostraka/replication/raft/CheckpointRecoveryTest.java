package io.ostraka.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovers from a crash while a checkpoint is received or published, and rejects a log that does not match the store. */
@NullMarked
class CheckpointRecoveryTest {
    private static final UUID INCARNATION = new UUID(7, 7);

    private final Path folder;
    private final Path group;
    private final FileState state;

    CheckpointRecoveryTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        group = folder.resolve("group");
        Files.createDirectories(group.resolve("current"));
        state = new FileState(folder);
    }

    @Test
    void aCrashBetweenTheTwoRenamesKeepsThePreviousBase() throws IOException {
        Files.createDirectories(group.resolve("sm.tmp20270101-000000_000/flushed_1_3_3"));
        Files.createDirectories(group.resolve("sm.tmp20270102-000000_000/flushed_1_9_9"));
        state.moveTo(position(9));

        assertThat(recover()).isEqualTo(9);

        assertThat(group).isDirectoryNotContaining("glob:**/sm.tmp*");
    }

    @Test
    void aCrashAfterTheTwoRenamesInstallsTheNewCheckpoint() throws IOException {
        Files.createDirectories(group.resolve("sm.tmp20270101-000000_000/flushed_1_9_9"));
        saveCheckpoint(group.resolve("sm/checkpoint_1_20"), 20);
        state.moveTo(position(9));

        assertThat(recover()).isEqualTo(20);

        assertThat(state.applied()).isEqualTo(position(20));
        assertThat(group).isDirectoryNotContaining("glob:**/sm.tmp*");
    }

    @Test
    void unpublishedCheckpointsAreDeleted() throws IOException {
        Path received = group.resolve("tmp/snapshot-1");
        Path created = group.resolve("unfinished");
        saveCheckpoint(received.resolve("checkpoint_1_20"), 20);
        saveCheckpoint(created, 20);

        assertThat(recover()).isEqualTo(-1);

        assertThat(received).doesNotExist();
        assertThat(created).doesNotExist();
    }

    @Test
    void aLogThatEndsBeforeTheAppliedEntriesIsRejected() throws IOException {
        Files.createDirectories(group.resolve("sm/flushed_1_9_9"));
        state.moveTo(position(10));

        assertThatThrownBy(this::recover)
                .isInstanceOf(RaftFailure.class)
                .hasMessageContaining("has lost the log entries from index 10");
    }

    @Test
    void theStoreOfAnotherGroupIsReplacedOnlyAfterAResyncWasAllowed() throws IOException {
        LogPosition foreign = new LogPosition(new UUID(8, 8), 1, 30);
        saveCheckpoint(group.resolve("sm/checkpoint_1_20"), 20);
        state.moveTo(foreign);

        assertThatThrownBy(this::recover)
                .isInstanceOf(RaftFailure.class)
                .hasMessageContaining("does not belong to the store");
        assertThat(state.applied()).isEqualTo(foreign);

        LogRecovery.allowResync(folder, foreign.incarnation());
        assertThat(recover()).isEqualTo(20);
        assertThat(state.applied()).isEqualTo(position(20));
    }

    private long recover() throws IOException {
        return LogRecovery.run(group, INCARNATION, state);
    }

    private void saveCheckpoint(Path directory, long index) {
        FileState source = new FileState(folder);
        source.moveTo(position(index));
        var _ = source.save(directory);
    }

    private static LogPosition position(long index) {
        return new LogPosition(INCARNATION, 1, index);
    }
}
