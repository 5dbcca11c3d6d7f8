package io.ostraka.node.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class ScrubberTest {
    @Test
    void aResyncDuringAPassIsNotReportedAsDamage(@TempDir Path root) throws IOException {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine source = Engine.open(root.resolve("source"), resources);
                Engine engine = Engine.open(root.resolve("db"), resources)) {
            writeTables(source, 1_000);
            writeTables(engine, 2 << 20);
            Scrubber scrubber =
                    new Scrubber(engine.files(), Optional::empty, new BackgroundScheduler(Clock.SYSTEM), Clock.SYSTEM);
            scrubber.setMegabytesPerSecond(1);
            stepUntilNonzero(scrubber, "verifiedBytes");
            source.sealedCheckpoint(root.resolve("checkpoint"));
            engine.replaceBy(root.resolve("checkpoint"));
            stepUntilNonzero(scrubber, "passes");
            assertThat(scrubber.status().getArray("damagedFiles")).isEmpty();
        }
    }

    @Test
    void aCheckpointTableThatWasOverwrittenByAnotherFailsVerification(@TempDir Path root) throws IOException {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                Engine engine = Engine.open(root.resolve("db"), resources)) {
            writeTables(engine, 1_000);
            Path small = engine.files().tables().getFirst();
            writeTables(engine, 9_000);
            engine.sealedCheckpoint(root.resolve("checkpoint"));
            Path table = root.resolve("checkpoint")
                    .resolve(Collections.max(engine.files().tables()).getFileName());
            engine.files().verifyTable(table);
            Files.write(table, Files.readAllBytes(small));
            assertThatThrownBy(() -> engine.files().verifyTable(table)).hasMessageContaining("size");
        }
    }

    private static void stepUntilNonzero(Scrubber scrubber, String counter) throws IOException {
        while (scrubber.status().getInt64(counter).getValue() == 0) {
            scrubber.step();
        }
    }

    private static void writeTables(Engine engine, int bytes) {
        byte[] value = new byte[bytes];
        new Random(1).nextBytes(value);
        try (Batch batch = engine.batch()) {
            for (Family family : List.of(Family.META, Family.OPLOG)) {
                batch.put(family, new byte[16], value);
            }
            var _ = engine.write(batch);
        }
        engine.flush();
    }
}
