package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckpointInstallationTest {
    private static final RecordStore RECORDS = new RecordStore(7);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {".*\\.sst", "MANIFEST.*", "CURRENT"})
    void aStoreKeepsItsDataIfTheCheckpointLacksAFile(String missing) throws IOException {
        Path store = directory.resolve("db");
        Path checkpoint = directory.resolve("checkpoint");
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            try (Engine engine = Engine.open(store, resources)) {
                put(engine, "checkpoint");
                engine.sealedCheckpoint(checkpoint);
                put(engine, "store");
                Files.delete(Directories.list(checkpoint, missing).getFirst());

                assertThatThrownBy(() -> engine.replaceBy(checkpoint))
                        .isInstanceOf(StorageFailure.class)
                        .hasMessageContaining("Cannot install checkpoint");

                assertThatThrownBy(() -> get(engine)).isInstanceOf(CommandException.class);
            }
            try (Engine reopened = Engine.open(store, resources)) {
                assertThat(get(reopened)).isEqualTo("store");
            }
        }
    }

    @Test
    void aCheckpointThatCannotBeCreatedDoesNotStopTheStore() throws IOException {
        Path occupied = Files.createFile(directory.resolve("checkpoint"));
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(directory.resolve("db"), resources)) {
            assertThatThrownBy(() -> engine.checkpoint(occupied)).isInstanceOf(StorageFailure.class);

            put(engine, "later");
            assertThat(get(engine)).isEqualTo("later");
        }
    }

    private static void put(Engine engine, String value) {
        try (Batch batch = engine.batch()) {
            RECORDS.put(batch, RecordId.of(1), value.getBytes(StandardCharsets.UTF_8));
            engine.write(batch);
        }
        engine.flush();
    }

    private static String get(Engine engine) {
        try (StoreSnapshot snapshot = engine.read()) {
            return new String(RECORDS.get(snapshot, RecordId.of(1)), StandardCharsets.UTF_8);
        }
    }
}
