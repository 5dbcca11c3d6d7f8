package io.ostraka.storage.directory;

import io.ostraka.core.error.ErrorCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps deletions, which take disk space until they are compacted, from using the space that a drop needs on the primary
 * and on a majority. Other writes count against the headroom of the secondaries too. Thread-safe.
 */
@NullMarked
public final class DeletionSpace {
    /**
     * A deletion leaves room for this many more keys of its average size. Large keys fill the disk faster than
     * compaction frees it.
     */
    private static final int MARGIN_KEYS = 32 << 10;

    /** Scales the margin down for small deletions, which therefore work on an almost full disk. */
    private static final int MARGIN_FACTOR = 64;

    /** A little more than the smallest compaction needs. */
    private static final long MIN_MARGIN_BYTES = 5 << 20;

    private static final long MAX_MARGIN_BYTES = 96 << 20;

    private final LongSupplier freeAfterFlush;
    private final AtomicLong admittedBytes = new AtomicLong();
    private volatile Optional<Headroom> secondary = Optional.empty();

    /**
     * The disk space that a secondary can fill before it pauses replication.
     *
     * @param admittedBefore the {@link #admittedBytes} before the secondary was polled
     */
    public record Headroom(String host, long bytes, long admittedBefore) {}

    DeletionSpace(LongSupplier freeAfterFlush) {
        this.freeAfterFlush = freeAfterFlush;
    }

    /** Returns the total size of the writes admitted so far. */
    public long admittedBytes() {
        return admittedBytes.get();
    }

    /** Limits writes to what fits on the {@code needed} secondaries that have the most headroom left. */
    public void limitBy(List<Headroom> secondaries, int needed) {
        long admitted = admittedBytes.get();
        Comparator<Headroom> byRemaining = Comparator.comparingLong(
                headroom -> headroom.bytes() - DiskReserve.COPIES * (admitted - headroom.admittedBefore()));
        secondary = secondaries.stream()
                .sorted(byRemaining.reversed())
                .limit(needed)
                .min(byRemaining);
    }

    void admit(int keys, long bytes, long pendingBytes, boolean usesReserve) {
        long margin = Math.clamp(
                Math.min(MARGIN_KEYS * bytes / keys, MARGIN_FACTOR * bytes), MIN_MARGIN_BYTES, MAX_MARGIN_BYTES);
        if (usesReserve) {
            check("delete", "the primary", DiskReserve.COPIES * pendingBytes + margin, freeAfterFlush.getAsLong());
        }
        admitOnSecondary("delete", bytes, pendingBytes, margin);
    }

    /** Throws OutOfDiskSpace unless a write fits on the limiting secondary, with the writes since its last report. */
    void admitOnSecondary(String operation, long bytes, long pendingBytes, long margin) {
        secondary.ifPresent(headroom -> {
            long unreported = Math.max(pendingBytes, admittedBytes.get() - headroom.admittedBefore() + bytes);
            check(operation, headroom.host(), DiskReserve.COPIES * unreported + margin, headroom.bytes());
        });
        admittedBytes.addAndGet(bytes);
    }

    private static void check(String operation, String member, long needed, long available) {
        if (available < needed) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "The %s needs %d bytes of free disk space on %s, but only %d are available. Retry after compaction has freed space, drop a collection or index, or enlarge the volume.",
                    operation, needed, member, Math.max(0, available));
        }
    }
}
