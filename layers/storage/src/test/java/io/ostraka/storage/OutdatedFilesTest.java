package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB would open an intact but older manifest, and delete the tables that it does not list. */
@NullMarked
class OutdatedFilesTest {
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Path store;

    OutdatedFilesTest(@TempDir Path folder) {
        store = folder.resolve("db");
    }

    @AfterEach
    void close() {
        resources.close();
    }

    @Test
    void aManifestThatLostWholeRecordsIsRejected() throws IOException {
        byte[] older;
        try (Engine engine = Engine.open(store, resources)) {
            older = Files.readAllBytes(manifest());
            writeTable(engine);
        }
        Files.write(manifest(), older);

        assertRejected("is shorter than recorded");
    }

    @Test
    void theManifestOfAnEarlierStartIsRejected() throws IOException {
        Engine.open(store, resources).close();
        Path manifest = manifest();
        byte[] older = Files.readAllBytes(manifest);
        try (Engine engine = Engine.open(store, resources)) {
            writeTable(engine);
        }
        Files.write(manifest, older);
        Files.writeString(store.resolve("CURRENT"), manifest.getFileName() + "\n");

        assertRejected("CURRENT is outdated");
    }

    private void assertRejected(String message) throws IOException {
        List<Path> tables = Directories.list(store, "\\d+\\.sst");
        assertThatThrownBy(() -> Engine.open(store, resources).close())
                .isInstanceOf(StorageFailure.class)
                .hasMessageContaining(message);
        assertThat(tables).isNotEmpty().allMatch(Files::exists);
    }

    private Path manifest() throws IOException {
        return store.resolve(Files.readString(store.resolve("CURRENT")).strip());
    }

    private static void writeTable(Engine engine) {
        try (Batch batch = engine.batch()) {
            new RecordStore(7).put(batch, RecordId.of(1), new byte[] {1});
            engine.write(batch);
        }
        engine.flush();
    }
}
