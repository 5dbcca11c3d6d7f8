package io.ostraka.storage.directory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Volume;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.StorageLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Measures the {@link DiskState} of one directory, and keeps its {@link Ballast}. Thread-safe, and takes no lock. */
@NullMarked
public final class DiskMonitor {
    /** A write goes to the log, its collection and the oplog. A prepared one is logged and stored once more. */
    public static final int WRITE_COPIES = 5;

    /** Leaves room to replicate a drop and to compact its data away. */
    static final long MAX_FLOOR_BYTES = 128 << 20;

    private static final long DEFAULT_RESERVE_BYTES = StorageLimits.DEFAULT.diskReserveBytes();
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The disk is also measured after this many bytes, so that a fast writer cannot outrun the interval. */
    private static final long INTERVAL_BYTES = 4 << 20;

    private final Supplier<Usage> usage;
    private final Ballast ballast;
    private final Clock clock;
    private final AtomicLong bytesSinceMeasurement = new AtomicLong();
    private volatile long configuredReserveBytes;
    private volatile long measuredNanos;
    private volatile Usage measured;

    /**
     * The inputs of a measurement.
     *
     * @param freeBytes the writable space of the volume
     * @param unflushedBytes what flushing the memtables can take of it
     * @param compactionBytes what compactions can take before they delete their inputs
     */
    public record Usage(long freeBytes, long unflushedBytes, long compactionBytes) {}

    /** The result of a measurement. */
    public record Status(long freeBytes, long reserveBytes, long floorBytes) {
        public DiskState state() {
            if (freeBytes < floorBytes) {
                return DiskState.FULL;
            }
            return freeBytes < reserveBytes ? DiskState.LOW : DiskState.NORMAL;
        }

        /** Returns the total size of the writes that fit above the floor. */
        public long windowBytes() {
            return Math.max(0, freeBytes - floorBytes) / WRITE_COPIES;
        }

        /** Returns the free space that {@code NORMAL} needs. Unflushed writes can raise the floor above a fixed reserve. */
        long normalBytes() {
            return Math.max(reserveBytes, floorBytes);
        }

        /** Returns the free space above the reserve and the floor. */
        public long spareBytes() {
            return Math.max(0, freeBytes - normalBytes());
        }
    }

    public DiskMonitor(Supplier<Usage> usage, long reserveBytes, Ballast ballast, Clock clock) {
        this.usage = usage;
        this.ballast = ballast;
        this.clock = clock;
        configuredReserveBytes = reserveBytes;
        measured = measure();
    }

    /** Returns a monitor with a fixed reserve and no ballast. */
    public static DiskMonitor of(Path directory, long reserveBytes) {
        return new DiskMonitor(
                () -> new Usage(Volume.freeBytes(directory), 0, 0),
                reserveBytes,
                new Ballast(directory, 0),
                Clock.SYSTEM);
    }

    /** Sets the reserve. With the default size, it grows with the store. */
    public void setReserve(long bytes) {
        configuredReserveBytes = bytes;
    }

    /** Returns a recent measurement. */
    public Status status() {
        if (clock.nanos() - measuredNanos >= INTERVAL_NANOS || bytesSinceMeasurement.get() >= INTERVAL_BYTES) {
            measured = measure();
        }
        return statusOf(measured);
    }

    /** Returns a recent measurement to a caller that is about to write this many bytes. */
    Status statusBefore(long bytes) {
        bytesSinceMeasurement.addAndGet(bytes);
        return status();
    }

    /** Throws OutOfDiskSpace unless a temporary file may grow, which needs the state {@code NORMAL}. */
    public void admitTemporary(long bytes) {
        Status now = statusBefore(bytes);
        if (now.state() != DiskState.NORMAL) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "Cannot spill to %s: available disk space of %d bytes is less than the required minimum of %d. Free some space.",
                    ballast.directory(), now.freeBytes(), now.normalBytes());
        }
    }

    /** Creates the ballast if as much again stays spare. Blocks while it writes the file. */
    public void restoreBallast() throws IOException {
        if (status().spareBytes() >= 2 * ballast.bytes()) {
            ballast.create();
        }
    }

    private Usage measure() {
        bytesSinceMeasurement.set(0);
        measuredNanos = clock.nanos();
        Usage now = usage.get();
        return statusOf(now).state() == DiskState.FULL && ballast.release() ? usage.get() : now;
    }

    private Status statusOf(Usage now) {
        long configured = configuredReserveBytes;
        long reserve = configured == DEFAULT_RESERVE_BYTES
                ? now.unflushedBytes() + Math.max(configured, now.compactionBytes())
                : configured;
        return new Status(now.freeBytes(), reserve, now.unflushedBytes() + Math.min(configured / 2, MAX_FLOOR_BYTES));
    }
}
