package io.ostraka.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Client;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AuditLogTest {
    @TempDir
    Path directory;

    /** The size of the file at each sync. */
    private final List<Long> synced = new CopyOnWriteArrayList<>();

    @Test
    void oneSyncCoversAllNewEventsAndAnIdleLogNeedsNone() throws IOException {
        try (AuditLog log = open(file -> synced.add(file.size()))) {
            record(log, 3);
            assertThat(synced).isEmpty();
            log.sync();
            log.sync();
        }
        assertThat(synced).containsExactly(Files.size(path()));
    }

    @Test
    void filesThatWereRotatedSinceTheLastSyncAreSynced() throws IOException {
        try (AuditLog log = open(file -> synced.add(file.size()))) {
            record(log, 1);
            Path first = Files.move(path(), directory.resolve("first"));
            record(log, 2);
            Path second = Files.move(path(), directory.resolve("second"));
            Files.createFile(path());
            record(log, 3);
            log.sync();
            assertThat(synced).containsExactly(Files.size(first), Files.size(second), Files.size(path()));
            assertThat(Files.readAllLines(second)).hasSize(2);
        }
    }

    @Test
    void closingSyncsTheRemainingEventsAndAnyLaterOne() throws IOException {
        AuditLog log = open(file -> synced.add(file.size()));
        record(log, 1);
        log.close();
        assertThat(synced).containsExactly(Files.size(path()));
        record(log, 1);
        assertThat(synced).hasSize(2).endsWith(Files.size(path()));
    }

    @Test
    void aFailedSyncSkipsNoOtherFile() throws IOException {
        try (AuditLog log = open(file -> {
            synced.add(file.size());
            throw new IOException("Input/output error");
        })) {
            Files.move(path(), directory.resolve("first"));
            record(log, 1);
        }
        assertThat(synced).containsExactly(0L, Files.size(path()));
    }

    @Test
    void eventsAreWrittenWhileThePeriodicSyncIsStalled() throws IOException {
        CompletableFuture<Void> stalled = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try (AuditLog log = open(file -> {
                    synced.add(file.size());
                    stalled.complete(null);
                    resumed.join();
                });
                TaskScope tasks = new TaskRunner(Clock.SYSTEM).newScope()) {
            log.start(tasks);
            stalled.join();
            record(log, 2);
            resumed.complete(null);
        }
        assertThat(Files.readAllLines(path())).hasSize(2);
        assertThat(synced).containsExactly(0L, Files.size(path()));
    }

    @Test
    void aDeviceIsNotSynced() throws IOException {
        Files.createSymbolicLink(path(), Path.of("/dev/null"));
        try (AuditLog log = open(file -> synced.add(file.size()))) {
            record(log, 1);
        }
        assertThat(synced).isEmpty();
    }

    private Path path() {
        return directory.resolve("audit.json");
    }

    private AuditLog open(AuditFile.Disk disk) throws IOException {
        return new AuditLog(Optional.of(path()), Clock.SYSTEM, disk);
    }

    private static void record(AuditLog log, int events) {
        for (int i = 0; i < events; i++) {
            log.record("logout", Client.INTERNAL, new BsonDocument(), 0);
        }
    }
}
