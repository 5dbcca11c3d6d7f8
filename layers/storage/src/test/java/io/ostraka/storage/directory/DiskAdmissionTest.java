package io.ostraka.storage.directory;

import static io.ostraka.storage.directory.DiskState.FULL;
import static io.ostraka.storage.directory.DiskState.LOW;
import static io.ostraka.storage.directory.DiskState.NORMAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.PendingWrites;
import io.ostraka.storage.directory.DiskAdmission.Report;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskAdmissionTest {
    private static final long MB = 1 << 20;

    private final PendingWrites process = new PendingWrites();

    @TempDir
    Path directory;

    @Test
    void eachStateAllowsLessThanTheOneBefore() {
        withFree(300).admit(NORMAL, MB, MB);

        assertRejected(() -> withFree(200).admit(NORMAL, 1, 1), "deletes still work");
        withFree(200).admit(LOW, MB, MB);

        assertRejected(() -> withFree(100).admit(LOW, 1, 1), "Drop a collection");
        withFree(0).admit(FULL, MB, MB);
    }

    @Test
    void pendingWritesMustFitInTheWindowOfThePrimary() {
        DiskAdmission admission = withFree(128 + 5 * 50);
        admission.admit(NORMAL, MB, 50 * MB);
        assertRejected(() -> admission.admit(NORMAL, MB, 51 * MB), "on the primary");
        assertRejected(() -> admission.admit(LOW, 51 * MB, 51 * MB), "on the primary");
    }

    @Test
    void theBestMajorityDecides() {
        DiskAdmission admission = withFree(1 << 20);
        List<Report> reports = List.of(new Report("b:1", LOW, 10 * MB, 0), new Report("c:1", NORMAL, 99 * MB, 0));
        admission.setReports(reports, 1);
        admission.admit(NORMAL, MB, MB);

        admission.setReports(reports, 2);
        assertRejected(() -> admission.admit(NORMAL, MB, MB), "on b:1");
        admission.admit(LOW, MB, MB);
    }

    @Test
    void anUnreachableSecondaryNeitherRejectsAWriteNorHidesAFullOne() {
        DiskAdmission admission = withFree(1 << 20);
        admission.setReports(List.of(), 1);
        admission.admit(NORMAL, MB, MB);

        admission.setReports(List.of(new Report("b:1", FULL, 0, 0)), 1);
        assertRejected(() -> admission.admit(LOW, 1, 1), "on b:1");
        admission.admit(FULL, MB, MB);
    }

    @Test
    void writesUseUpTheWindowOfASecondaryUntilItReportsAgain() {
        DiskAdmission admission = withFree(1 << 20);
        admission.setReports(List.of(new Report("b:1", NORMAL, 16 * MB, 0)), 1);
        assertRejected(() -> admission.admit(NORMAL, 17 * MB, 17 * MB), "on b:1");
        admission.admit(NORMAL, 8 * MB, 8 * MB);
        admission.admit(LOW, 8 * MB, 8 * MB);
        assertRejected(() -> admission.admit(NORMAL, 1, 1), "on b:1");

        admission.setReports(List.of(new Report("b:1", NORMAL, 8 * MB, admission.admittedBytes())), 1);
        assertRejected(() -> admission.admit(NORMAL, 1, 9 * MB), "on b:1");
        admission.admit(NORMAL, 8 * MB, 8 * MB);
    }

    @Test
    void aLargeWriteNeedsRoomForEveryMemberOfTheProcess() {
        long size = 25 * MB;
        DiskAdmission admission = withFree(600);
        process.register("a0", "a", () -> size);
        process.register("a1", "a", () -> 0);
        process.register("b0", "b", () -> size);
        process.register("b1", "b", () -> 0);
        assertRejected(() -> admission.admit(NORMAL, size, size), "write less at once");
        process.unregister("b1");
        admission.admit(NORMAL, size, size);
    }

    private DiskAdmission withFree(long megabytes) {
        DiskMonitor.Usage usage = new DiskMonitor.Usage(megabytes * MB, 0, 0);
        return new DiskAdmission(
                new DiskMonitor(() -> usage, 256 * MB, new Ballast(directory, 0), Clock.SYSTEM), process::bytes);
    }

    private static void assertRejected(Runnable write, String message) {
        assertThatThrownBy(write::run)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.OUT_OF_DISK_SPACE));
    }
}
