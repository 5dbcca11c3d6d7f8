package io.ostraka.storage.directory;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Rejects writes that would pause a secondary that the majority needs, because it could not receive a drop. Thread-safe. */
@NullMarked
public final class SecondaryHeadroom {
    private final AtomicLong admittedBytes = new AtomicLong();
    private volatile Optional<Limit> limit = Optional.empty();

    private record Limit(Headroom headroom, boolean catchingUp) {}

    /**
     * The disk space that a secondary can fill before it pauses replication.
     *
     * @param admittedBefore the {@link #admittedBytes} before the secondary was polled
     */
    public record Headroom(String host, long bytes, long admittedBefore) {}

    /** Returns the total size of the writes admitted so far. */
    public long admittedBytes() {
        return admittedBytes.get();
    }

    /** Limits writes to what fits on the {@code needed} secondaries that have the most headroom left. */
    public void limitBy(List<Headroom> secondaries, int needed, boolean catchingUp) {
        long admitted = admittedBytes.get();
        Comparator<Headroom> byRemaining = Comparator.comparingLong(
                headroom -> headroom.bytes() - DiskReserve.COPIES * (admitted - headroom.admittedBefore()));
        limit = secondaries.stream()
                .sorted(byRemaining.reversed())
                .limit(needed)
                .min(byRemaining)
                .map(headroom -> new Limit(headroom, catchingUp));
    }

    /** Whether the majority needs a lagging secondary, whose headroom is a worst-case estimate until it catches up. */
    public boolean isCatchingUp() {
        return limit.filter(Limit::catchingUp).isPresent();
    }

    /** Whether the majority {@link #isCatchingUp}, and the estimate leaves too little room for this write. */
    boolean mustAwaitCatchUp(long bytes, long pendingBytes) {
        return limit.filter(Limit::catchingUp)
                .map(Limit::headroom)
                .filter(headroom ->
                        headroom.bytes() < neededBytes(headroom, bytes, pendingBytes) + DeletionMargin.MAX_MARGIN_BYTES)
                .isPresent();
    }

    /** Throws OutOfDiskSpace unless a write fits on the limiting secondary, with the writes since its last report. */
    void admit(String operation, long bytes, long pendingBytes, long margin) {
        limit.map(Limit::headroom)
                .ifPresent(headroom -> DiskReserve.checkAvailable(
                        operation,
                        headroom.host(),
                        neededBytes(headroom, bytes, pendingBytes) + margin,
                        headroom.bytes()));
        admittedBytes.addAndGet(bytes);
    }

    private long neededBytes(Headroom headroom, long bytes, long pendingBytes) {
        return DiskReserve.COPIES * Math.max(pendingBytes, admittedBytes.get() - headroom.admittedBefore() + bytes);
    }
}
