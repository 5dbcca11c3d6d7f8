package io.ostraka.acceptance.power;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Calibrates {@link Disk}: a disk that never loses data would let every other test of this package pass. */
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DiskTest {
    private static final int PAGE_BYTES = 4096;
    private static final int PAGES = 32;

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void aCutKeepsSyncedDataAndLosesTheRest(FileSystem fileSystem) throws Exception {
        try (Disk disk = new Disk(directory, fileSystem)) {
            Path synced = createSynced(disk, "synced");
            Path inPageCache = createSynced(disk, "inPageCache");
            Path inDiskCache = createSynced(disk, "inDiskCache");
            fill(synced, 'n', DSYNC);
            fill(inPageCache, 'n');
            Process directWrite = new ProcessBuilder(
                            "dd", "if=" + synced, "of=" + inDiskCache, "bs=4096", "oflag=direct", "conv=notrunc")
                    .start();
            assertThat(directWrite.waitFor()).isZero();
            assertThat(pages(inDiskCache)).matches("n{32}");

            disk.powerOff();
            disk.resume();
            disk.powerOn(0, 0);

            assertThat(pages(synced)).matches("n{32}");
            assertThat(pages(inPageCache)).matches("o{32}");
            assertThat(pages(inDiskCache)).matches("o{32}");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCutDuringASyncTearsTheWrite(FileSystem fileSystem) throws Exception {
        try (Disk disk = new Disk(directory, fileSystem)) {
            Path file = createSynced(disk, "torn");
            disk.stallFlushes();
            FutureTask<Path> write = new FutureTask<>(() -> fill(file, 'n', DSYNC));
            Thread.ofPlatform().start(write);
            Awaiting.await(disk::isFlushPending);
            assertThat(write).isNotDone();

            disk.powerOff();
            disk.resume();
            write.get();
            disk.powerOn(0.5, 1);

            assertThat(pages(file)).matches("[on]{32}").contains("on", "no");
        }
    }

    @ParameterizedTest
    @EnumSource
    void onlyOneWriteFails(FileSystem fileSystem) throws Exception {
        try (Disk disk = new Disk(directory, fileSystem)) {
            Path file = createSynced(disk, "failed");
            disk.failNextWrite("nnnnnnnn");
            assertThatIOException().isThrownBy(() -> fill(file, 'n', DSYNC));
            assertThat(disk.isFailurePending()).isFalse();
            assertThat(pages(fill(file, 'n', DSYNC))).matches("n{32}");
        }
    }

    @Test
    void aStallEndsByItself() throws Exception {
        try (Disk disk = new Disk(directory, FileSystem.EXT4, Duration.ofSeconds(1))) {
            disk.stallWrites();
            assertThat(pages(createSynced(disk, "late"))).matches("o{32}");
        }
    }

    /** Closing only closes the input of the disk's process, as the death of this JVM would. */
    @Test
    void closingAStalledDiskKillsItsUserAndDetaches() throws Exception {
        Process user;
        try (Disk disk = new Disk(directory, FileSystem.XFS)) {
            disk.stallFlushes();
            user = new ProcessBuilder("dd", "if=/dev/zero", "of=" + disk.root().resolve("file"), "oflag=dsync").start();
            disk.killOnClose(user.pid());
            Awaiting.await(disk::isFlushPending);
            assertThat(backingFiles()).contains(directory.toString());
        }
        assertThat(user.waitFor()).isNotZero();
        assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(directory.toString());
        assertThat(backingFiles()).doesNotContain(directory.toString());
    }

    private static String backingFiles() throws IOException {
        StringBuilder names = new StringBuilder();
        for (Path device : Directories.list(Path.of("/sys/block"), "loop\\d+")) {
            Path name = device.resolve("loop/backing_file");
            names.append(Files.exists(name) ? Files.readString(name) : "");
        }
        return names.toString();
    }

    /** Creates a durable file of old pages, marked 'o'. The tests overwrite them with new ones, marked 'n'. */
    private static Path createSynced(Disk disk, String name) throws IOException {
        Path file = fill(disk.root().resolve(name), 'o', DSYNC);
        Durable.sync(disk.root());
        return file;
    }

    private static Path fill(Path file, char mark) throws IOException {
        return fill(file, mark, WRITE);
    }

    private static Path fill(Path file, char mark, OpenOption option) throws IOException {
        ByteBuffer data = ByteBuffer.allocate(PAGES * PAGE_BYTES);
        while (data.hasRemaining()) {
            data.put((byte) mark);
        }
        try (FileChannel channel = FileChannel.open(file, CREATE, WRITE, option)) {
            assertThat(channel.write(data.flip())).isEqualTo(data.capacity());
        }
        return file;
    }

    /** Returns the mark of each page. */
    private static String pages(Path file) throws IOException {
        byte[] data = Files.readAllBytes(file);
        StringBuilder marks = new StringBuilder();
        for (int offset = 0; offset < data.length; offset += PAGE_BYTES) {
            marks.append((char) data[offset]);
        }
        return marks.toString();
    }
}
