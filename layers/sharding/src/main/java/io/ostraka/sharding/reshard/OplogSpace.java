package io.ostraka.sharding.reshard;

import io.ostraka.core.time.Clock;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.storage.directory.DiskMonitor;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Measures the disk space of the oplog that a resharding donor keeps beyond its configured size. Thread-safe. */
@NullMarked
public final class OplogSpace {
    /** A donor gives up this far above the disk reserve at most, because truncated entries free their space later. */
    private static final long MAX_MARGIN_BYTES = 1L << 30;

    private static final long RATE_MILLIS = 60_000;
    private static final long MAX_RATE_BYTES = 32 << 20;

    private final Snapshots snapshots;
    private final DiskMonitor disk;
    private final Supplier<OplogTruncator.Limits> limits;
    private final Clock clock;

    public OplogSpace(Snapshots snapshots, DiskMonitor disk, Supplier<OplogTruncator.Limits> limits, Clock clock) {
        this.snapshots = snapshots;
        this.disk = disk;
        this.limits = limits;
        this.clock = clock;
    }

    long configuredBytes() {
        return limits.get().bytes();
    }

    /** Whether the disk is close to its reserve. */
    boolean isLow() {
        DiskMonitor.Status status = disk.status();
        return status.spareBytes() < Math.min(MAX_MARGIN_BYTES, status.reserveBytes());
    }

    /** Whether the oplog has outgrown its size, and all of it is kept for a reader at a time. */
    boolean isHeldBy(long startTime) {
        OplogTruncator.Limits bounds = limits.get();
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.oplogTotals().bytes() > bounds.bytes() + bounds.everyBytes()
                    && Long.compareUnsigned(OplogReader.oldest(snapshot), startTime) >= 0;
        }
    }

    /** Returns the rate at which all collections wrote the oplog in the last minute, or in its last 32 MB. */
    long bytesPerSecond() {
        long now = clock.wallMillis();
        long bytes = 0;
        try (Snapshot snapshot = snapshots.open();
                OplogReader reader = OplogReader.backwards(snapshot, snapshot.time())) {
            for (Optional<OplogRow> entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                long age = now - entry.get().header().wallMillis();
                if (age >= RATE_MILLIS) {
                    break;
                }
                bytes += reader.bytes();
                if (bytes >= MAX_RATE_BYTES) {
                    return bytes * 1_000 / Math.max(100, age);
                }
            }
        }
        return bytes * 1_000 / RATE_MILLIS;
    }
}
