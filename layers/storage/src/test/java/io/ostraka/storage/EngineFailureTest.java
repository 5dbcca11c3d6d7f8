package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ostraka.core.key.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** An I/O error fails the engine, and loses no write that it has acknowledged. */
class EngineFailureTest {
    private static final RecordStore STORE = new RecordStore(7);

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT.withVerification(0));

    @TempDir
    Path folder;

    @AfterEach
    void close() {
        resources.close();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot move a directory with open files")
    void aFailedFlushRejectsLaterWritesAndKeepsEarlierOnes() throws IOException {
        Path moved = folder.resolve("moved");
        Engine failed = Engine.open(folder.resolve("db"), resources);
        try {
            write(failed, 1);
            // Open files stay writable, but no file can be created.
            Files.move(failed.folder(), moved);

            assertThatThrownBy(failed::flush).isInstanceOf(StorageFailure.class).hasMessageContaining("Cannot flush");
            assertThat(failed.failure()).isPresent();
            assertThatThrownBy(() -> write(failed, 2))
                    .isInstanceOf(StorageFailure.class)
                    .hasMessageContaining("Cannot write");
        } finally {
            // RocksDB can repeat the error, but releases its files anyway.
            var _ = catchThrowable(failed::close);
        }
        try (Engine engine = Engine.open(moved, resources);
                StoreSnapshot snapshot = engine.read()) {
            assertThat(STORE.get(snapshot, RecordId.of(1))).containsExactly(1);
            assertThat(STORE.get(snapshot, RecordId.of(2))).isNull();
        }
    }

    @Test
    void aDamagedDurableValueIsNotReportedAsMissing() throws IOException {
        try (Engine engine = Engine.open(folder, resources)) {
            write(engine, 1);
            engine.flush();
        }
        try (Stream<Path> files = Files.list(folder)) {
            Path table = files.filter(file -> file.toString().endsWith(".sst"))
                    .findFirst()
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(table);
            bytes[5] ^= 0x10;
            Files.write(table, bytes);
        }
        try (Engine engine = Engine.open(folder, resources)) {
            assertThatThrownBy(() -> engine.durableValue(Family.RECORDS, STORE.key(RecordId.of(1))))
                    .isInstanceOfSatisfying(
                            StorageFailure.class,
                            failure -> assertThat(failure.isDamage()).isTrue());
            assertThat(engine.failure()).isPresent();
        }
    }

    private static void write(Engine engine, int number) {
        try (Batch batch = engine.batch()) {
            STORE.put(batch, RecordId.of(number), new byte[] {(byte) number});
            engine.write(batch);
        }
    }
}
