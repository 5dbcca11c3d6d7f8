package io.ostraka.replication.disk;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the emulated disk loses what a real one may lose, and nothing else. */
@Timeout(120)
class EmulatedDiskTest {
    private EmulatedDisk disk;
    private Path file;

    @BeforeEach
    void createSyncedFile(@TempDir Path directory) throws IOException {
        disk = new EmulatedDisk(directory, 1);
        restart();
        Durable.replace(file, "old");
    }

    @AfterEach
    void closeDisk() {
        disk.close();
    }

    private void restart() {
        file = disk.mount().resolve("file");
    }

    private void cutAndRestart(Loss loss) {
        disk.cut(loss);
        restart();
    }

    @Test
    void killKeepsUnsyncedDataUntilThePowerFails() throws IOException {
        Files.writeString(file.toFile().toPath(), "newer", WRITE);
        disk.kill();
        Files.writeString(file, "after the kill");
        restart();
        assertThat(file).hasContent("newer");
        cutAndRestart(Loss.EVERYTHING);
        assertThat(file).hasContent("old");
    }

    @Test
    void cutTearsAnUnsyncedWriteAtSectors() throws IOException {
        Durable.replace(file, "a".repeat(64 * 512));
        Files.writeString(file, "b".repeat(64 * 512), WRITE);
        cutAndRestart(new Loss(512, 0.5, 0));
        assertThat(Files.readString(file)).matches("(a{512}|b{512}){64}").contains("ab", "ba");
    }

    @Test
    void directoryOperationsAreDurableAfterASync() throws IOException {
        Files.writeString(file, "truncated");
        Files.move(file, file.resolveSibling("lost"));
        cutAndRestart(Loss.EVERYTHING);
        assertThat(file).hasContent("old");
        assertThat(file.resolveSibling("lost")).doesNotExist();

        Files.move(file, file.resolveSibling("kept"));
        Files.copy(file.resolveSibling("kept"), file);
        Durable.sync(file.getParent());
        cutAndRestart(Loss.EVERYTHING);
        assertThat(file.resolveSibling("kept")).hasContent("old");
        assertThat(file).isEmptyFile();
    }

    @Test
    void laterSyncsSkipThePagesOfAFailedSync() throws IOException {
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {'n', 'e', 'w'}));
            disk.failNextSync();
            assertThatThrownBy(() -> channel.force(false)).isInstanceOf(IOException.class);
            channel.force(false);
        }
        assertThat(file).hasContent("new");
        cutAndRestart(Loss.NOTHING);
        assertThat(file).hasContent("old");
    }

    @Test
    void stalledSyncEndsWithTheStallOrFailsWithThePower() throws Exception {
        FutureTask<Path> resumed = stalledReplacement("resumed");
        disk.resume();
        resumed.get();
        FutureTask<Path> interrupted = stalledReplacement("cut");
        cutAndRestart(Loss.EVERYTHING);
        assertThatThrownBy(interrupted::get).hasCauseInstanceOf(IOException.class);
        assertThat(file).hasContent("resumed");
    }

    private FutureTask<Path> stalledReplacement(String text) {
        disk.stall();
        Path replaced = file;
        FutureTask<Path> task = new FutureTask<>(() -> {
            Durable.replace(replaced, text);
            return replaced;
        });
        Thread.ofPlatform().daemon().start(task);
        while (disk.waitingSyncs() == 0 && !task.isDone()) {
            Thread.onSpinWait();
        }
        assertThat(task).isNotDone();
        return task;
    }
}
