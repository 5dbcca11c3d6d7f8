package io.ostraka.storage.directory;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Admits a write if the primary and enough secondaries for a majority have the disk state that it needs, and it fits
 * in their windows. Never waits. Thread-safe.
 */
@NullMarked
public final class DiskAdmission {
    /** The floor covers smaller writes, which therefore skip the sum over all members of the process. */
    private static final long LARGE_WRITE_BYTES = 256 << 10;

    private final DiskMonitor monitor;
    private final LongSupplier processPendingBytes;
    private final AtomicLong admittedBytes = new AtomicLong();
    private volatile Threshold threshold = new Threshold(Long.MAX_VALUE, new CompletableFuture<>());
    private volatile Majority majority = new Majority(List.of(), 0);

    /**
     * A secondary's last measurement.
     *
     * @param windowBytes see {@link DiskMonitor.Status#windowBytes}
     * @param admittedBefore the {@link #admittedBytes} when the primary requested the report
     */
    public record Report(String host, DiskState state, long windowBytes, long admittedBefore) {}

    private record Threshold(long bytes, CompletableFuture<Void> reached) {}

    private record Majority(List<Report> secondaries, int needed) {}

    /** Creates the check for a member that shares its volume with the others of its process. */
    public DiskAdmission(DiskMonitor monitor, LongSupplier processPendingBytes) {
        this.monitor = monitor;
        this.processPendingBytes = processPendingBytes;
    }

    public DiskMonitor monitor() {
        return monitor;
    }

    /** Returns the total size of the writes admitted so far. */
    public long admittedBytes() {
        return admittedBytes.get();
    }

    /** Returns a future that completes once {@link #admittedBytes} has reached a total. It replaces the previous one. */
    public CompletableFuture<Void> afterAdmitting(long totalBytes) {
        Threshold next = new Threshold(totalBytes, new CompletableFuture<>());
        threshold = next;
        if (admittedBytes.get() >= totalBytes) {
            next.reached().complete(null);
        }
        return next.reached();
    }

    /** Sets the reports of the reachable secondaries, of which a majority includes {@code needed}. */
    public void setReports(List<Report> secondaries, int needed) {
        majority = new Majority(List.copyOf(secondaries), needed);
    }

    /**
     * Admits a write, or throws OutOfDiskSpace.
     *
     * @param required the worst state that allows it
     * @param pendingBytes the size of all writes that are not applied yet, including this one
     */
    public void admit(DiskState required, long bytes, long pendingBytes) {
        DiskMonitor.Status local = monitor.statusBefore(bytes);
        if (required == DiskState.FULL) {
            return;
        }
        if (!local.state().satisfies(required)) {
            long minimum = required == DiskState.NORMAL ? local.normalBytes() : local.floorBytes();
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "available disk space of %d bytes is less than the required minimum of %d. %s",
                    local.freeBytes(), minimum, remedy(local.state()));
        }
        long shared = pendingBytes < LARGE_WRITE_BYTES ? 0 : processPendingBytes.getAsLong();
        if (Math.max(pendingBytes, shared) > local.windowBytes()) {
            throw exceedsWindow("the primary", Math.max(pendingBytes, shared), local.windowBytes());
        }
        checkMajority(required, bytes, pendingBytes);
        long total = admittedBytes.addAndGet(bytes);
        Threshold awaited = threshold;
        if (total >= awaited.bytes()) {
            awaited.reached().complete(null);
        }
    }

    /** A majority that is merely unreachable does not fail the write here. */
    private void checkMajority(DiskState required, long bytes, long pendingBytes) {
        Majority now = majority;
        int accepting = 0;
        Report refusing = null;
        long refusedBytes = 0;
        for (Report report : now.secondaries()) {
            long unreported = Math.max(pendingBytes, admittedBytes.get() - report.admittedBefore() + bytes);
            if (report.state().satisfies(required) && unreported <= report.windowBytes()) {
                accepting++;
            } else {
                refusing = report;
                refusedBytes = unreported;
            }
        }
        if (accepting >= now.needed() || refusing == null) {
            return;
        }
        throw refusing.state().satisfies(required)
                ? exceedsWindow(refusing.host(), refusedBytes, refusing.windowBytes())
                : ErrorCode.OUT_OF_DISK_SPACE.because(
                        "available disk space on %s is less than the required minimum. %s",
                        refusing.host(), remedy(refusing.state()));
    }

    private static CommandException exceedsWindow(String member, long bytes, long windowBytes) {
        return ErrorCode.OUT_OF_DISK_SPACE.because(
                "available disk space on %s has room for %d bytes of writes, but %d are in progress. Free some space, or write less at once.",
                member, windowBytes, bytes);
    }

    private static String remedy(DiskState state) {
        return state == DiskState.LOW
                ? "Free some space; reads and deletes still work."
                : "Drop a collection or index, or enlarge the volume; deletes need more space.";
    }
}
