package io.ostraka.storage.directory;

import io.ostraka.core.error.ErrorCode;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps deletions, which take disk space until they are compacted, from using the space that a drop needs on the primary
 * and on a majority. Thread-safe.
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

    /** Returns the total size of the deletions admitted so far. */
    public long admittedBytes() {
        return admittedBytes.get();
    }

    /** Returns the secondary that limits deletions. */
    public Optional<String> limitingHost() {
        return secondary.map(Headroom::host);
    }

    /** Selects the secondary that limits deletions. Only {@link #refresh} changes its headroom from then on. */
    public synchronized void limitBy(Optional<Headroom> next) {
        if (!limitingHost().equals(next.map(Headroom::host))) {
            secondary = next;
        }
    }

    /** Updates the headroom of a secondary, unless it no longer limits deletions. */
    public synchronized void refresh(Headroom next) {
        secondary = secondary.map(old -> old.host().equals(next.host()) ? next : old);
    }

    void admit(int keys, long bytes, long pendingBytes, boolean diskLow) {
        long margin = Math.clamp(
                Math.min(MARGIN_KEYS * bytes / keys, MARGIN_FACTOR * bytes), MIN_MARGIN_BYTES, MAX_MARGIN_BYTES);
        if (diskLow) {
            check("the primary", DiskReserve.COPIES * pendingBytes + margin, freeAfterFlush.getAsLong());
        }
        secondary.ifPresent(headroom -> {
            long unreported = Math.max(pendingBytes, admittedBytes.get() - headroom.admittedBefore() + bytes);
            check(headroom.host(), DiskReserve.COPIES * unreported + margin, headroom.bytes());
        });
        admittedBytes.addAndGet(bytes);
    }

    private static void check(String member, long needed, long available) {
        if (available < needed) {
            throw ErrorCode.OUT_OF_DISK_SPACE.because(
                    "The delete needs %d bytes of free disk space on %s, but only %d are available. Retry after compaction has freed space, drop a collection or index, or enlarge the volume.",
                    needed, member, Math.max(0, available));
        }
    }
}
