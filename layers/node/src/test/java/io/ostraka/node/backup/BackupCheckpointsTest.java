package io.ostraka.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Ids;
import io.ostraka.core.time.ManualClock;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.files.TableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupCheckpointsTest {
    private static final UUID LEASE = new UUID(1, 1);

    @TempDir
    Path directory;

    private final ManualClock clock = new ManualClock();
    private StorageResources resources;
    private Engine engine;
    private Path root;
    private BackupCheckpoints checkpoints;

    @BeforeEach
    void open() {
        resources = StorageResources.open(StorageLimits.DEFAULT);
        engine = Engine.open(directory.resolve("db"), resources);
        try (Batch batch = engine.batch()) {
            new RecordStore(7).put(batch, RecordId.of(1), new byte[100]);
            engine.write(batch);
        }
        engine.flush();
        root = directory.resolve("checkpoints");
        checkpoints = new BackupCheckpoints(root, engine, () -> false, clock, new Ids(clock, new Random(1)));
    }

    @AfterEach
    void close() {
        engine.close();
        resources.close();
    }

    @Test
    void aFailedCheckpointCanBeRepeated() throws IOException {
        Files.createFile(root);

        assertFails(() -> checkpoints.create(LEASE), ErrorCode.OPERATION_FAILED, "Cannot create a backup checkpoint");

        Files.delete(root);
        BackupCheckpoints.Entry table = createAndFindTable();
        assertThat(read(table, 0).array()).isEqualTo(Files.readAllBytes(table.path()));
        checkpoints.release(LEASE);
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void aFlippedBitFailsTheVerification() throws IOException {
        BackupCheckpoints.Entry table = createAndFindTable();
        byte[] bytes = Files.readAllBytes(table.path());
        bytes[3] ^= 1;
        replace(table, bytes);

        assertFails(() -> checkpoints.verify(LEASE, table.id()), ErrorCode.OPERATION_FAILED, "is damaged");
    }

    @Test
    void aTruncatedFileIsNotReturnedInPart() throws IOException {
        BackupCheckpoints.Entry table = createAndFindTable();
        replace(table, Arrays.copyOf(Files.readAllBytes(table.path()), 10));

        assertFails(() -> read(table, 0), ErrorCode.OPERATION_FAILED, "shorter than listed");
        assertFails(() -> read(table, table.size()), ErrorCode.BAD_VALUE, "past the end");
    }

    @Test
    void onlyAnIdleCheckpointExpires() {
        BackupCheckpoints.Entry table = createAndFindTable();
        for (int round = 0; round < 3; round++) {
            clock.advance(Duration.ofMinutes(4));
            checkpoints.expire();
            assertThat(read(table, 0).remaining()).isEqualTo(table.size());
        }

        clock.advance(Duration.ofMinutes(6));
        checkpoints.expire();

        assertThat(root).isEmptyDirectory();
        assertFails(() -> read(table, 0), ErrorCode.NO_SUCH_KEY, "no checkpoint file");
    }

    private BackupCheckpoints.Entry createAndFindTable() {
        return checkpoints.create(LEASE).stream()
                .filter(entry -> TableFiles.isTable(entry.path().toString()))
                .findFirst()
                .orElseThrow();
    }

    private ByteBuffer read(BackupCheckpoints.Entry file, long offset) {
        return checkpoints.read(LEASE, file.id(), offset, ByteBuffer::allocate);
    }

    /** The file is a hard link to the store's, which must stay intact. */
    private static void replace(BackupCheckpoints.Entry file, byte[] bytes) throws IOException {
        Files.delete(file.path());
        Files.write(file.path(), bytes);
    }

    private static void assertFails(Runnable action, ErrorCode code, String message) {
        assertThatThrownBy(action::run)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(code));
    }
}
