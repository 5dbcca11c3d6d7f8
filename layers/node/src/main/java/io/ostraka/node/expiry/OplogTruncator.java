package io.ostraka.node.expiry;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Volume;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates the oplog on the primary, keeping entries that a migration or resharding still needs.
 */
@NullMarked
public final class OplogTruncator implements Task.Step {
    /**
     * The oplog limits.
     *
     * @param bytes the minimum size to retain
     * @param everyBytes the bytes written between checks
     * @param retentionMillis the minimum retention time, regardless of size
     * @param shared whether the members of the JVM divide {@code bytes} among them
     */
    public record Limits(long bytes, long everyBytes, long retentionMillis, boolean shared) {
        public static final Limits DEFAULT = new Limits(512L << 20, 64L << 20, 0);

        /** A thousand years. */
        public static final int RETENTION_HOURS_MAX = 8_766_000;

        private static final int MEGABYTE = 20;

        public Limits(long bytes, long everyBytes, long retentionMillis) {
            this(bytes, everyBytes, retentionMillis, false);
        }

        /** Returns the default limits, which the members in a directory share. */
        public static Limits standard(Path directory) {
            return new Limits((long) defaultMegabytes(directory) << MEGABYTE, DEFAULT.everyBytes, 0, true);
        }

        /** Returns the limits of one of the members that are open now. */
        public Limits perMember() {
            return shared ? of(SharedJvm.logShare(bytes), retentionMillis) : this;
        }

        /** Returns limits with a check interval that suits the size. */
        public static Limits of(long bytes, long retentionMillis) {
            return new Limits(bytes, Math.min(DEFAULT.everyBytes, bytes / 8), retentionMillis);
        }

        /** Returns the default size in a directory: 5% of the free space, between 512 MB and 50 GB. */
        public static int defaultMegabytes(Path directory) {
            return Math.clamp((Volume.freeBytes(directory) / 20) >> MEGABYTE, DEFAULT.megabytes(), 50 << 10);
        }

        /** Returns the limits for an {@code --oplogSize}. */
        public static Limits ofMegabytes(int megabytes) {
            return of((long) megabytes << MEGABYTE, 0);
        }

        /** Returns these limits with a minimum retention time. */
        public Limits retaining(double hours) {
            return new Limits(bytes, everyBytes, Math.round(hours * 3_600_000), shared);
        }

        public int megabytes() {
            return (int) (bytes >> MEGABYTE);
        }

        public Limits {
            Check.that(everyBytes > 0 && bytes >= everyBytes, "more is kept than is written between two looks");
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(OplogTruncator.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    /** Base images are deleted one by one, so a larger excess takes several checks. */
    private static final long MAX_IMAGE_BYTES = 1L << 30;

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final Clock clock;
    private final Supplier<Limits> limits;
    private final LongSupplier neededFrom;
    private final Lock trimming;

    /** The number of written bytes at which the next check is due, and the event that reports it. Null before the first step. */
    private @Nullable CompletableFuture<Void> written;

    private long dueAtBytes;

    /**
     * Creates the task.
     *
     * @param limits read at each check
     * @param neededFrom the earliest cluster time still needed, or -1 for none
     */
    public OplogTruncator(
            WriteUnits units, Snapshots snapshots, Clock clock, Supplier<Limits> limits, LongSupplier neededFrom) {
        this(units, snapshots, clock, limits, neededFrom, new ReentrantLock());
    }

    /** Returns a task for another period as primary. Its truncations do not overlap with this one's. */
    public OplogTruncator copy() {
        return new OplogTruncator(units, snapshots, clock, limits, neededFrom, trimming);
    }

    private OplogTruncator(
            WriteUnits units,
            Snapshots snapshots,
            Clock clock,
            Supplier<Limits> limits,
            LongSupplier neededFrom,
            Lock trimming) {
        this.trimming = trimming;
        this.units = units;
        this.snapshots = snapshots;
        this.clock = clock;
        this.limits = limits;
        this.neededFrom = neededFrom;
    }

    @Override
    public Trigger run(Operation operation) {
        boolean first = written == null;
        boolean grew = written != null && !written.cancel(false);
        dueAtBytes += first || grew ? limits.get().everyBytes() : 0;
        written = snapshots.progress().oplogReaches(dueAtBytes);
        try {
            // Without writes, the limit may have shrunk, or the retention time may have passed.
            if (grew || (!first && isWellOverLimit())) {
                trim(operation);
            }
        } catch (CommandException e) {
            operation.checkAlive();
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_015,
                    "Truncating the oplog failed and will be retried: {reason}",
                    e.getMessage());
        }
        return new Trigger(written, CHECK_INTERVAL);
    }

    private boolean isWellOverLimit() {
        Limits bounds = limits.get();
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.oplogTotals().bytes() - bounds.bytes() > bounds.everyBytes();
        }
    }

    /** Proposes a truncation if the oplog exceeds its limits. */
    public void trim(Operation operation) {
        trim(limits.get(), operation);
    }

    /** Truncates the entries of at least this age, whatever the oplog's size. The minimum retention time still applies. */
    public void trimOlder(long millis, Operation operation) {
        trim(new Limits(1, 1, Math.max(millis, limits.get().retentionMillis())), operation);
    }

    /** Each proposal subtracts what it deletes from the oplog's totals, so two must not overlap. */
    private void trim(Limits bounds, Operation operation) {
        operation.awaitLock(trimming, Long.MAX_VALUE);
        try {
            propose(bounds, operation);
        } finally {
            trimming.unlock();
        }
    }

    private void propose(Limits bounds, Operation operation) {
        long needed = neededFrom.getAsLong();
        long now = clock.wallMillis();
        long upTo = 0;
        long bytes = 0;
        long entries = 0;
        try (Snapshot snapshot = snapshots.open();
                OplogReader reader = new OplogReader(snapshot, 0, 0);
                var images = new OplogImages.Released(snapshot.store())) {
            long excess = snapshot.oplogTotals().bytes() - bounds.bytes();
            if (excess <= 0) {
                return;
            }
            // Truncate between proposals: the current one is the first to stay.
            for (Optional<OplogRow> row = reader.next(); row.isPresent(); row = reader.next()) {
                operation.checkAlive();
                if (row.get().number() == 0) {
                    upTo = row.get().time();
                    // The cluster time can be far ahead after a wrong clock, and so can an entry from that clock.
                    boolean young = Math.abs(now - row.get().header().wallMillis()) < bounds.retentionMillis();
                    long imageBytes = images.bytesBefore(upTo);
                    if (bytes + imageBytes >= excess
                            || imageBytes >= MAX_IMAGE_BYTES
                            || young
                            || Long.compareUnsigned(upTo, needed) >= 0) {
                        break;
                    }
                    entries += row.get().ticks();
                }
                bytes += reader.bytes();
            }
        }
        if (entries == 0) {
            return;
        }
        upTo = Long.compareUnsigned(upTo, needed) < 0 ? upTo : needed;
        try (WriteUnit unit = units.begin()) {
            unit.changes().truncateOplog(upTo, entries, bytes);
            unit.commit(operation);
        }
        LogEvent.log(LOG.atInfo(), 20_000_014, "Truncated the oplog by {bytes} bytes", bytes);
    }
}
