package io.ostraka.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SpillFolderTest {
    @TempDir
    Path data;

    private Path spill() {
        return data.resolve("spill");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void unreadFilesHoldNoDescriptors() {
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        try (SpillFolder folder = SpillFolder.open(data, 1_000)) {
            long before = system.getOpenFileDescriptorCount();
            List<SpillFolder.Reader> readers =
                    Stream.generate(() -> folder.begin().end()).limit(1_000).toList();
            long opened = system.getOpenFileDescriptorCount() - before;
            readers.forEach(SpillFolder.Reader::close);
            assertThat(opened).isLessThan(500); // Other threads can open files too.
            assertThat(spill()).isEmptyDirectory();
        }
    }

    @Test
    void theLimitFollowsTheSpaceAboveTheReserve() {
        long gigabyte = 1L << 30;
        DiskMonitor disk = new DiskMonitor(
                () -> new DiskMonitor.Usage(1_000 * gigabyte, 0, 0),
                100 * gigabyte,
                new Ballast(data, 0),
                Clock.SYSTEM);
        try (SpillFolder folder = SpillFolder.open(data, disk);
                SpillFolder.Writer file = folder.begin()) {
            assertThat(folder.availableBytes()).isEqualTo(450 * gigabyte);
            disk.setReserve(990 * gigabyte);
            assertThat(folder.availableBytes()).isEqualTo(10 * gigabyte);
            disk.setReserve(1_001 * gigabyte);
            assertThat(folder.availableBytes()).isZero();
            assertThatThrownBy(() -> file.add(new byte[1])).hasMessageContaining("Cannot spill");
        }
    }

    @Test
    void rowsComeBackInOrderAndTheirFileGoes() {
        try (SpillFolder folder = SpillFolder.open(data, 1_000)) {
            SpillFolder.Writer writer = folder.begin();
            assertThat(writer.add(new byte[] {1, 2})).isTrue();
            assertThat(writer.add(new byte[0])).isTrue();
            try (SpillFolder.Reader reader = writer.end()) {
                assertThat(reader.next()).hasValue(new byte[] {1, 2});
                assertThat(reader.next()).hasValue(new byte[0]);
                assertThat(reader.next()).isEmpty();
                assertThat(spill()).isNotEmptyDirectory();
            }
            assertThat(folder.bytes()).isZero();
            assertThat(spill()).isEmptyDirectory();
        }
        assertThat(spill()).doesNotExist();
    }

    @Test
    void rowsAreReadInAnyOrderWhileTheirFileGrows() {
        try (SpillFolder folder = SpillFolder.open(data, 1_000_000)) {
            try (SpillFolder.Rows rows = folder.rows()) {
                List<Long> places = new ArrayList<>();
                for (int i = 0; i < 300; i++) {
                    places.add(rows.add(row(i)).orElseThrow());
                    int earlier = i * 7 % (i + 1);
                    assertThat(rows.get(places.get(earlier))).isEqualTo(row(earlier));
                }
                assertThat(rows.add(new byte[999_999])).isEmpty();
                assertThat(rows.get(places.getFirst())).isEmpty();
            }
            assertThat(folder.bytes()).isZero();
            assertThat(spill()).isEmptyDirectory();
        }
    }

    @Test
    void truncatedOrZeroedFilesFailAndAreNamed() throws IOException {
        for (int zeros : new int[] {0, 200_000}) {
            try (SpillFolder folder = SpillFolder.open(data, 1_000_000);
                    SpillFolder.Writer writer = folder.begin();
                    SpillFolder.Rows rows = folder.rows()) {
                assertThat(writer.add(row(200))).isTrue();
                long position = rows.add(row(200)).orElseThrow();
                try (SpillFolder.Reader reader = writer.end()) {
                    Files.write(spill().resolve("run-1"), new byte[zeros]);
                    Files.write(spill().resolve("rows-2"), new byte[zeros]);
                    assertThatThrownBy(reader::next).hasMessageContaining("run-1");
                    assertThatThrownBy(() -> rows.get(position)).hasMessageContaining("rows-2");
                }
            }
        }
    }

    @Test
    void deletedFileReleasesItsBytesOnce() throws IOException {
        try (SpillFolder folder = SpillFolder.open(data, 1_000)) {
            SpillFolder.Writer writer = folder.begin();
            assertThat(writer.add(row(1))).isTrue();
            SpillFolder.Reader reader = writer.end();
            Files.delete(spill().resolve("run-1"));
            reader.close();
            reader.close();
            assertThat(folder.bytes()).isZero();
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void linkedDirectoryKeepsOtherFiles(@TempDir Path other) throws IOException {
        Files.createSymbolicLink(spill(), other);
        Files.createFile(other.resolve("dump.archive"));
        Files.createFile(other.resolve("run-1"));
        SpillFolder.open(data, 1_000).close();
        assertThat(spill().toFile().list()).containsExactly("dump.archive");
    }

    private static byte[] row(int number) {
        byte[] row = new byte[number == 200 ? 100_000 : number * 9];
        Arrays.fill(row, (byte) number);
        return row;
    }

    @Test
    void itNeverHoldsMoreThanItsBound() {
        try (SpillFolder folder = SpillFolder.open(data, 100)) {
            try (SpillFolder.Writer first = folder.begin();
                    SpillFolder.Writer second = folder.begin()) {
                assertThat(first.add(new byte[50])).isTrue();
                assertThat(second.add(new byte[50])).isFalse();
                assertThat(second.add(new byte[10])).isTrue();
            }
            assertThat(folder.bytes()).isZero();
        }
    }

    @Test
    void whatAnotherRunHasLeftGoes() throws IOException {
        Files.createDirectories(spill());
        Files.write(spill().resolve("run-1"), new byte[100]);
        try (SpillFolder folder = SpillFolder.open(data, 1_000)) {
            assertThat(spill()).doesNotExist();
            SpillFolder.Writer left = folder.begin();
            assertThat(left.add(new byte[10])).isTrue();
        }
        assertThat(spill()).doesNotExist();
    }
}
