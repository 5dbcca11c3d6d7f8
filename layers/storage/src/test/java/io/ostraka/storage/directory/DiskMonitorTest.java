package io.ostraka.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.time.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskMonitorTest {
    private static final long MB = 1 << 20;

    private final ManualClock clock = new ManualClock();
    private DiskMonitor.Usage usage = new DiskMonitor.Usage(1_000 * MB, 0, 0);
    private Ballast ballast;
    private DiskMonitor monitor;

    @BeforeEach
    void open(@TempDir Path directory) {
        ballast = new Ballast(directory, 2 * MB);
        monitor = new DiskMonitor(() -> usage, 256 * MB, ballast, clock);
    }

    @ParameterizedTest
    @CsvSource({
        "256, 256, 0, 0, NORMAL",
        "256, 255, 0, 0, LOW",
        "256, 128, 0, 0, LOW",
        "256, 127, 0, 0, FULL",
        "256, 300, 50, 0, LOW",
        "256, 177, 50, 0, FULL",
        "256, 900, 0, 1000, LOW",
        "300, 900, 50, 1000, NORMAL",
        "1000000, 128, 0, 0, LOW",
        "40, 20, 0, 0, LOW",
        "40, 19, 0, 0, FULL"
    })
    void theStateFollowsTheFreeMegabytes(long reserve, long free, long unflushed, long compaction, DiskState state) {
        monitor.setReserve(reserve * MB);
        measure(new DiskMonitor.Usage(free * MB, unflushed * MB, compaction * MB));
        assertThat(monitor.status().state()).isEqualTo(state);
    }

    @Test
    void aFastWriterCannotOutrunTheInterval() {
        usage = new DiskMonitor.Usage(200 * MB, 0, 0);
        monitor.admitTemporary(3 * MB);
        assertThatThrownBy(() -> monitor.admitTemporary(MB))
                .hasMessageContainingAll("Cannot spill to " + ballast.directory(), "available disk space");
    }

    @Test
    void theBallastIsReleasedWhenFullAndReturnsWellAboveTheReserve() throws IOException {
        monitor.restoreBallast();
        assertThat(ballast.file()).hasSize(2 * MB);

        setFree(128);
        assertThat(ballast.file()).exists();
        setFree(127);
        assertThat(ballast.file()).doesNotExist();

        setFree(259);
        monitor.restoreBallast();
        assertThat(ballast.file()).doesNotExist();
        setFree(260);
        monitor.restoreBallast();
        assertThat(ballast.file()).hasSize(2 * MB);
    }

    @Test
    void aFloorAboveAFixedReserveLeavesNoSpaceForTheBallastOrTheBalancer() throws IOException {
        monitor.setReserve(100 * MB);
        measure(new DiskMonitor.Usage(251 * MB, 200 * MB, 0));
        monitor.restoreBallast();

        assertThat(ballast.file()).doesNotExist();
        assertThat(monitor.status().spareBytes()).isEqualTo(MB);
    }

    @Test
    void aBallastThatACrashCutShortIsCompleted() throws IOException {
        Files.write(ballast.file(), new byte[10]);
        monitor.restoreBallast();
        assertThat(ballast.file()).hasSize(2 * MB);
    }

    @Test
    void aMemberWithoutABallastCreatesNoFile() throws IOException {
        DiskMonitor.of(ballast.directory(), 0).restoreBallast();
        assertThat(ballast.directory()).isEmptyDirectory();
    }

    private void setFree(long megabytes) {
        measure(new DiskMonitor.Usage(megabytes * MB, 0, 0));
    }

    private void measure(DiskMonitor.Usage next) {
        usage = next;
        clock.pause(1_000_000_000);
        assertThat(monitor.status().freeBytes()).isEqualTo(next.freeBytes());
    }
}
