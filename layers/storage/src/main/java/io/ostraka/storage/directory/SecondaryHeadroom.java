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
    private volatile Optional<Headroom> secondary = Optional.empty();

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
    public void limitBy(List<Headroom> secondaries, int needed) {
        long admitted = admittedBytes.get();
        Comparator<Headroom> byRemaining = Comparator.comparingLong(
                headroom -> headroom.bytes() - DiskReserve.COPIES * (admitted - headroom.admittedBefore()));
        secondary = secondaries.stream()
                .sorted(byRemaining.reversed())
                .limit(needed)
                .min(byRemaining);
    }

    /** Throws OutOfDiskSpace unless a write fits on the limiting secondary, with the writes since its last report. */
    void admit(String operation, long bytes, long pendingBytes, long margin) {
        secondary.ifPresent(headroom -> {
            long unreported = Math.max(pendingBytes, admittedBytes.get() - headroom.admittedBefore() + bytes);
            DiskReserve.checkAvailable(
                    operation, headroom.host(), DiskReserve.COPIES * unreported + margin, headroom.bytes());
        });
        admittedBytes.addAndGet(bytes);
    }
}
