package io.ostraka.storage.directory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.storage.StorageLimits;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Rejects writes that add data while the disk has less free space than flushes and compactions need. Thread-safe. */
@NullMarked
public final class DiskReserve {
    private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Free space is also sampled after this many bytes, so that a fast writer cannot outrun the interval. */
    private static final long SAMPLE_INTERVAL_BYTES = 4 << 20;

    /** A write goes to the log, its collection and the oplog. A prepared one is logged and stored once more. */
    static final int COPIES = 5;

    /** The copies that a prepared write has yet to make. */
    private static final int COMMIT_COPIES = 3;

    /** Smaller writes fit in the reserve, and skip the sum over all members of the process. */
    private static final long LARGE_WRITE_BYTES = 256 << 10;

    /** Covers writes that were admitted before a secondary reported, but had not reached it. */
    private static final long BURST_MARGIN_BYTES = 64 << 20;

    private final LongSupplier freeBytes;
    private final LongSupplier freeAfterFlush;
    private final SecondaryHeadroom secondaries = new SecondaryHeadroom();
    private final LongSupplier workingBytes;
    private final Clock clock;
    private final AtomicLong admittedBytes = new AtomicLong();
    private volatile LongSupplier processPendingBytes = () -> 0;
    private volatile long configuredBytes;
    private volatile Sample sample;
    private volatile boolean reached;
    private volatile List<String> fullMembers = List.of();
    private volatile List<String> pausedMembers = List.of();
    private volatile long capacityBytes = Long.MAX_VALUE;
    private volatile Capacity majority = Capacity.UNLIMITED;

    /** The size of the largest write that fits on a member's disk. */
    public record Capacity(String host, long bytes) {
        public static final Capacity UNLIMITED = new Capacity("", Long.MAX_VALUE);
    }

    private record Sample(long nanos, long freeBytes, long workingBytes) {}

    /** Creates a reserve of a fixed size. */
    public DiskReserve(LongSupplier freeBytes, long configuredBytes, Clock clock) {
        this(freeBytes, freeBytes, () -> 0, configuredBytes, clock);
    }

    /** Creates a reserve that grows to {@code workingBytes}, unless its size differs from the default. */
    public DiskReserve(
            LongSupplier freeBytes,
            LongSupplier freeAfterFlush,
            LongSupplier workingBytes,
            long configuredBytes,
            Clock clock) {
        this.freeBytes = freeBytes;
        this.freeAfterFlush = freeAfterFlush;
        this.workingBytes = workingBytes;
        this.configuredBytes = configuredBytes;
        this.clock = clock;
        sample = new Sample(clock.nanos() - SAMPLE_INTERVAL_NANOS, 0, 0);
    }

    /** Makes large writes leave room for the pending writes of all members that share the disk. */
    public void shareWith(LongSupplier pendingBytes) {
        processPendingBytes = pendingBytes;
    }

    /** Sets the configured size. */
    public void keep(long bytes) {
        configuredBytes = bytes;
    }

    /** Returns the size in effect. */
    public long bytes() {
        return bytes(() -> sample().workingBytes());
    }

    private long bytes(LongSupplier working) {
        long configured = configuredBytes;
        return configured == StorageLimits.DEFAULT.diskReserveBytes()
                ? Math.max(configured, working.getAsLong())
                : configured;
    }

    /** Returns the free disk space above the reserve. */
    public long spareBytes() {
        return Math.max(0, sample().freeBytes() - bytes());
    }

    /** Whether this member's free space is below its reserve. */
    public boolean isReached() {
        boolean now = sample().freeBytes() < bytes();
        if (now != reached) {
            reached = now;
        }
        return now;
    }

    /** Like {@link #isReached}, but uses the last sample and so never waits for the store. */
    public boolean wasReached() {
        return reached;
    }

    /** Returns the size of the largest write that fitted at the last sample. Never waits for the store. */
    public long capacityBytes() {
        return capacityBytes;
    }

    /** Sets the smallest capacity among the other members that a majority needs. */
    public void setMajorityCapacity(Capacity capacity) {
        majority = capacity;
    }

    /** Sets the other members that have reached their reserve and that a majority cannot do without. */
    public void setFullMembers(List<String> hosts) {
        fullMembers = List.copyOf(hosts);
    }

    /** Sets the other members that have paused replication for disk space and that a majority cannot do without. */
    public void setPausedMembers(List<String> hosts) {
        pausedMembers = List.copyOf(hosts);
    }

    /** Returns the size of a pending write that needs as much space as the commit of these prepared bytes. */
    public static long pendingShare(long preparedBytes) {
        return preparedBytes * COMMIT_COPIES / COPIES;
    }

    /** Admits a write of about this size, or throws OutOfDiskSpace. With concurrent writes it totals {@code pendingBytes}, which may take half of the reserve. */
    public void admit(long bytes, long pendingBytes) {
        admittedBytes.addAndGet(bytes);
        check();
        checkFits(bytes, pendingBytes, "write less at once");
    }

    /** Admits a deletion that stores pre-images, or throws OutOfDiskSpace. It may use half of the reserve. */
    public void admitPreImages(long bytes, long pendingBytes) {
        admittedBytes.addAndGet(bytes);
        var _ = sample();
        checkFits(bytes, pendingBytes, "disable changeStreamPreAndPostImages before deleting");
    }

    /** Admits a deletion, or throws OutOfDiskSpace. Its oplog entries and deleted keys may use nearly all of the reserve. */
    public void admitDeletion(int keys, long bytes, long pendingBytes) {
        admittedBytes.addAndGet(bytes);
        long margin = DeletionMargin.bytes(keys, bytes);
        if (spareBytes() < COPIES * pendingBytes) {
            checkAvailable("delete", "the primary", COPIES * pendingBytes + margin, freeAfterFlush.getAsLong());
        }
        secondaries.admit("delete", bytes, pendingBytes, margin);
    }

    /** Whether a write must wait for a lagging secondary before its admission. A full secondary fails it at once. */
    public boolean mustAwaitCatchUp(long bytes, long pendingBytes) {
        return fullMembers.isEmpty() && secondaries.mustAwaitCatchUp(bytes, pendingBytes);
    }

    public SecondaryHeadroom secondaries() {
        return secondaries;
    }

    static void checkAvailable(String operation, String member, long needed, long available) {
        if (available < needed) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "The %s needs %d bytes of free disk space on %s, but only %d are available. Retry after compaction has freed space, drop a collection or index, or enlarge the volume.",
                    operation, needed, member, Math.max(0, available));
        }
    }

    private void checkFits(long bytes, long pendingBytes, String alternative) {
        long shared = pendingBytes < LARGE_WRITE_BYTES ? 0 : processPendingBytes.getAsLong();
        long needed = COPIES * Math.max(pendingBytes, shared) + bytes() / 2;
        if (sample.freeBytes() < needed) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "The write needs %d bytes of free disk space, but only %d are available. Free some space, or %s.",
                    needed, sample.freeBytes(), alternative);
        }
        Capacity limit = majority;
        if (pendingBytes > limit.bytes()) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "Pending writes total %d bytes, but the disk of %s has room for only %d. Free some space, or %s.",
                    pendingBytes, limit.host(), limit.bytes(), alternative);
        }
        // A burst can use up the whole reserve of a secondary between two of its reports.
        secondaries.admit("write", bytes, pendingBytes, Math.min(configuredBytes / 4, BURST_MARGIN_BYTES));
    }

    /** Throws OutOfDiskSpace if no write would be admitted. */
    public void check() {
        checkLocal();
        List<String> full = fullMembers;
        if (!full.isEmpty()) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "available disk space on %s is less than the required minimum. %s",
                    String.join(", ", full), remedy());
        }
    }

    /** Admits a write to a temporary file, or throws OutOfDiskSpace. */
    public void admitLocal(long bytes) {
        admittedBytes.addAndGet(bytes);
        checkLocal();
    }

    private void checkLocal() {
        if (isReached()) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "available disk space of %d bytes is less than the required minimum of %d. %s",
                    sample.freeBytes(), bytes(), remedy());
        }
    }

    private String remedy() {
        List<String> paused = pausedMembers;
        return paused.isEmpty()
                ? "Free some space; reads and deletes still work."
                : "Replication is paused on " + String.join(", ", paused)
                        + ", so deletes fail and drops wait. Enlarge the volumes, or remove other programs' files.";
    }

    private Sample sample() {
        long now = clock.nanos();
        if (now - sample.nanos() >= SAMPLE_INTERVAL_NANOS || admittedBytes.get() >= SAMPLE_INTERVAL_BYTES) {
            admittedBytes.set(0);
            sample = new Sample(now, freeBytes.getAsLong(), workingBytes.getAsLong());
            capacityBytes = Math.max(0, sample.freeBytes() - bytes(sample::workingBytes) / 2) / COPIES;
        }
        return sample;
    }
}
