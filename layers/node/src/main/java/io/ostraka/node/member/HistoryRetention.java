package io.ostraka.node.member;

import io.ostraka.command.admin.Parameters.Parameter;
import io.ostraka.core.file.Volume;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.operation.TimeEncoding;
import io.ostraka.node.apply.HistoryLimits;
import io.ostraka.node.apply.PastState;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.disk.HistoryBudget;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.storage.Engine;
import io.ostraka.storage.directory.DiskMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses how long a member keeps its snapshot history and its orphaned documents; see decision 100. The member's own
 * parameter comes first, then the cluster's, then the default. Thread-safe.
 */
@NullMarked
public final class HistoryRetention {
    /** The value of a member's parameter that has not been set. */
    public static final long UNSET = -1;

    private static final Logger LOG = LoggerFactory.getLogger(HistoryRetention.class);
    static final long DEFAULT_WINDOW_SECONDS = 3_600;

    private final StateMachine machine;
    private final Snapshots snapshots;
    private final DiskMonitor monitor;

    private final Supplier<OptionalLong> clusterWindowSeconds;
    private final Supplier<Optional<Duration>> deletedDataRetention;
    private final HistoryBudget budget;
    private volatile LongSupplier diskBytes;
    private volatile Function<Snapshot, List<HistoryBudget.Orphans>> orphans = _ -> List.of();
    private volatile long ownWindowSeconds = UNSET;
    private volatile long ownOrphanDelayMillis = UNSET;
    private boolean limited;

    HistoryRetention(
            Engine engine,
            StateMachine machine,
            Snapshots snapshots,
            DiskMonitor monitor,
            Supplier<OptionalLong> clusterWindowSeconds,
            Supplier<Optional<Duration>> deletedDataRetention) {
        this.deletedDataRetention = deletedDataRetention;
        this.machine = machine;
        this.snapshots = snapshots;
        this.monitor = monitor;

        this.clusterWindowSeconds = clusterWindowSeconds;
        budget = new HistoryBudget(engine);
        diskBytes = () -> Volume.totalBytes(engine.files().directory());
    }

    /** Sets the source of the orphaned documents that wait for the history. */
    public void countOrphansWith(Function<Snapshot, List<HistoryBudget.Orphans>> source) {
        orphans = source;
    }

    /** Lets tests with little data reach the history's share of the disk. */
    public void setDiskBytes(long bytes) {
        diskBytes = () -> bytes;
    }

    /** Fixes the orphan delay, unless the value is {@link #UNSET}. */
    public void setOrphanDelayMillis(long millis) {
        ownOrphanDelayMillis = millis;
    }

    /** Returns how long orphaned documents stay after a migration, or empty if they stay until the history has passed it. */
    public OptionalLong orphanDelayMillis() {
        long own = ownOrphanDelayMillis;
        return own == UNSET ? OptionalLong.empty() : OptionalLong.of(own);
    }

    public List<Parameter> parameters() {
        return List.of(
                Parameter.override(
                        "minSnapshotHistoryWindowInSeconds",
                        this::windowSeconds,
                        seconds -> ownWindowSeconds = seconds),
                Parameter.override(
                        "orphanCleanupDelaySecs",
                        () -> orphanDelayMillis().orElseGet(() -> windowSeconds() * 1_000) / 1_000,
                        seconds -> setOrphanDelayMillis(seconds == UNSET ? UNSET : seconds * 1_000)));
    }

    /** Returns the limits for the next expiry. Only the default window yields to the history's share of the disk. */
    synchronized HistoryLimits limits(long neededFrom, boolean diskLow) {
        OptionalLong configured = configuredWindowSeconds();
        long affordableFrom = configured.isEmpty() ? affordableFrom() : 0;
        if (affordableFrom != 0 && !limited) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_009_730,
                    "Shortening the snapshot history to save disk space, but not below {seconds} seconds. The cluster parameter snapshotHistory sets a fixed length",
                    HistoryLimits.BASE_WINDOW_SECONDS);
        }
        limited = affordableFrom != 0;
        return HistoryLimits.of(windowSeconds(), affordableFrom, neededFrom, diskLow);
    }

    /**
     * Returns the times before which a collection's history may be given up so that no operation waits for it, oldest first. There
     * are none in the last five minutes, or in a window that an operator set.
     */
    public List<Long> expendableBefore(long wallMillis) {
        if (configuredWindowSeconds().isPresent()) {
            return List.of();
        }
        long base = TimeEncoding.SIGNED
                .first(wallMillis - HistoryLimits.BASE_WINDOW_SECONDS * 1_000L)
                .getValue();
        try (Snapshot snapshot = snapshots.open()) {
            return Stream.concat(PastState.bucketStarts(snapshot.store()).stream(), Stream.of(snapshot.time()))
                    .map(time -> Long.compareUnsigned(time, base) < 0 ? time : base)
                    .distinct()
                    .toList();
        }
    }

    private long affordableFrom() {
        long allowance =
                HistoryBudget.allowance(diskBytes.getAsLong(), monitor.status().spareBytes()) / SharedJvm.members();
        if (snapshots.files().maxStoredBytes() < allowance / 2) {
            return 0; // The whole store fits, also if it has grown since it was measured.
        }
        try (Snapshot snapshot = snapshots.open()) {
            return budget.affordableFrom(snapshot, machine.retainedDrops(), orphans.apply(snapshot), allowance);
        }
    }

    long windowSeconds() {
        return Math.min(
                configuredWindowSeconds().orElse(DEFAULT_WINDOW_SECONDS),
                deletedDataRetention.get().map(Duration::toSeconds).orElse(Long.MAX_VALUE));
    }

    private OptionalLong configuredWindowSeconds() {
        long own = ownWindowSeconds;
        return own == UNSET ? clusterWindowSeconds.get() : OptionalLong.of(own);
    }
}
