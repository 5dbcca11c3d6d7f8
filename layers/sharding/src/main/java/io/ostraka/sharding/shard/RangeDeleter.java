package io.ostraka.sharding.shard;

import static io.ostraka.sharding.state.StateCollection.MIGRATION_RECIPIENTS;
import static io.ostraka.sharding.state.StateCollection.RANGE_DELETIONS;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.migration.OrphanDeleter;
import io.ostraka.node.migration.OrphanScan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.state.MigratedRange;
import io.ostraka.sharding.state.MigrationRecipientDocument;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.stats.ShardCount;
import io.ostraka.sharding.stats.ShardCounters;
import io.ostraka.storage.StorageFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes documents of ranges this shard gave away, and of ranges that came and were not kept: in small batches, by
 * the shard key's index if there is one, skipping documents that are locked or owned again.
 */
public final class RangeDeleter {
    /** How the deleter works: entries looked at in one batch, and how often it looks for ranges that are due. */
    public record Limits(int batch, long lookMillis) {
        public static final Limits DEFAULT = new Limits(100, 1_000);
    }

    private static final Logger LOG = LoggerFactory.getLogger(RangeDeleter.class);
    /** Larger batches share a disk sync, but clients' writes wait while one is applied. */
    private static final int IDLE_BATCH_FACTOR = 5;

    private static final long DELAY_STEP_MILLIS = 5;
    private static final long CALL_MILLIS = 60_000;

    private static final OrphanDeleter.Deletion NO_DELETION = new OrphanDeleter.Deletion(0, 0, () -> 0);

    private final Snapshots snapshots;
    private final OrphanDeleter orphans;
    private final AtomicWrite atomicWrite;
    private final Clock clock;
    private final Limits limits;
    private final ShardCounters counters;
    private final BackgroundScheduler background;
    private final Task task;
    private final Operation lifetime;
    private volatile LongSupplier batchDelayMillis = () -> 0;
    private volatile IntSupplier maxBatchSize = () -> 0;
    private volatile LongFunction<List<Long>> expendableBefore = _ -> List.of();
    private volatile Predicate<RangeDeletionTask> postponed = _ -> false;

    /** Held while one range is being cleaned. */
    private final ReentrantLock cleaning = new ReentrantLock();

    /** The tasks whose damage has been logged. Guarded by {@link #cleaning}. */
    private final Set<RangeDeletionTask> damaged = new HashSet<>();

    public RangeDeleter(
            Snapshots snapshots,
            OrphanDeleter orphans,
            AtomicWrite atomicWrite,
            Clock clock,
            Limits limits,
            ShardCounters counters,
            BackgroundScheduler background,
            TaskScope term) {
        this.snapshots = snapshots;
        this.orphans = orphans;
        this.atomicWrite = atomicWrite;
        this.counters = counters;
        this.background = background;
        this.clock = clock;
        task = term.task("range-deleter");
        lifetime = term.operation();
        this.limits = limits;
    }

    /** Sets the least pause between batches, unless an operation waits for the deletion. */
    public void delayBatchesBy(LongSupplier millis) {
        batchDelayMillis = millis;
    }

    /** Sets the most documents in a batch; 0 means no limit besides the deleter's own. */
    public void limitBatchesTo(IntSupplier documents) {
        maxBatchSize = documents;
    }

    /** Sets the times before which an early purge may end a collection's history, as a function of the wall clock. */
    public void shortenHistoryTo(LongFunction<List<Long>> times) {
        expendableBefore = times;
    }

    /** Sets which deletions wait although they are due. An operation that needs one still runs it. */
    public void postpone(Predicate<RangeDeletionTask> tasks) {
        postponed = tasks;
    }

    public void start() {
        task.every(Duration.ofMillis(limits.lookMillis), _ -> round());
    }

    private void round() {
        long historyStart = historyStart();
        for (RangeDeletionTask row : rows()) {
            if (row.notBeforeMillis() <= clock.wallMillis()
                    && !row.isRetainedBy(historyStart)
                    && !postponed.test(row)) {
                try {
                    clean(row, true);
                } catch (CommandException notNow) {
                    lifetime.checkNotCanceled();
                    // The other ranges do not wait for this one.
                    LOG.debug("{} is cleaned up later: {}", row.range(), notNow.getMessage());
                }
            }
        }
    }

    private long historyStart() {
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.historyStart();
        }
    }

    private List<RangeDeletionTask> rows() {
        return RANGE_DELETIONS.all(snapshots);
    }

    private Operation operation() {
        return lifetime.task("rangeDeletion", Deadline.in(clock, CALL_MILLIS));
    }

    /** Schedules the immediate deletion of the documents that an aborted migration has copied here. */
    public void schedule(MigratedRange aborted) {
        RANGE_DELETIONS.put(
                atomicWrite,
                new RangeDeletionTask(aborted, Optional.empty(), clock.wallMillis(), Optional.empty(), 0),
                operation());
        task.wake();
    }

    /** How many ranges are to be cleaned up, for {@code serverStatus}. */
    public int pending() {
        return rows().size();
    }

    /**
     * Cleans up everything that overlaps a range now, whoever may still read it.
     *
     * @return ranges there that are still not clean, because somebody held documents in them
     */
    public long finish(UUID collection, KeyRange range) {
        Predicate<RangeDeletionTask> meant = row -> row.migration().overlaps(collection, range);
        rows().stream().filter(meant).forEach(this::cleanNow);
        return rows().stream().filter(meant).count();
    }

    /** Cleans up a collection now. @return its ranges that are still not clean */
    public long finish(Namespace namespace) {
        // By its identity: it may have had another name when the ranges were given away.
        Optional<UUID> collection = snapshots.catalog().find(namespace).map(CollectionEntry::uuid);
        Predicate<RangeDeletionTask> meant = row -> collection.equals(Optional.of(row.collection()));
        rows().stream().filter(meant).forEach(this::cleanNow);
        return rows().stream().filter(meant).count();
    }

    /** Cleans up everything now. @return ranges that are still not clean, because somebody held documents in them */
    public int finishAll() {
        rows().forEach(this::cleanNow);
        return pending();
    }

    /**
     * Cleans up a drained shard, except for the collections that hold only retained orphans. Deleting those would make the
     * drain wait for all migrations of the snapshot history, so the shard's removal drops them instead.
     *
     * @param withRest receives those collections while no deletion runs
     * @return the number of other ranges that are still not clean
     */
    long finishDrain(Consumer<Set<UUID>> withRest) {
        cleaning.lock();
        try {
            // A task with a fixed delay, or a purge that a failover interrupted, keeps a collection's sums from
            // matching.
            Set<UUID> matching = wholeCollections();
            long historyStart = historyStart();
            rows().stream()
                    .filter(row -> !matching.contains(row.collection()) && !row.isRetainedBy(historyStart))
                    .forEach(this::cleanNow);
            Set<UUID> rest = wholeCollections();
            Predicate<RangeDeletionTask> meant = row -> !rest.contains(row.collection());
            rows().stream().filter(meant).forEach(this::cleanNow);
            withRest.accept(rest);
            return rows().stream().filter(meant).count();
        } finally {
            cleaning.unlock();
        }
    }

    private Set<UUID> wholeCollections() {
        try (Snapshot snapshot = snapshots.open()) {
            return RetainedOrphans.wholeCollections(snapshot);
        }
    }

    private void cleanNow(RangeDeletionTask row) {
        clean(row, false);
    }

    /**
     * Whoever calls may have looked at the rows a while ago: what is done meanwhile is not done again.
     *
     * @param restful whether nobody waits for it, so that it makes room for clients
     */
    private void clean(RangeDeletionTask row, boolean restful) {
        cleaning.lock();
        try {
            if (new Pass(row, restful).run()) {
                forget(row);
            }
        } catch (StorageFailure e) {
            if (damaged.add(row)) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_001_092,
                        "Range deletion on {namespace} failed and will be retried: {reason}",
                        row.migration().namespace(),
                        e.getMessage());
            }
            throw ErrorCode.ORPHANED_RANGE_CLEAN_UP_FAILED.because(
                    "Cannot delete the orphaned documents of '%s': %s",
                    row.migration().namespace(), e.getMessage());
        } finally {
            cleaning.unlock();
        }
    }

    /** One attempt at a task. Unless clients are slowed, the next batch is read while one commits. */
    private final class Pass {
        private final RangeDeletionTask task;
        private final KeyRange range;
        private final boolean throttled;
        private final Optional<Long> horizon;
        private OrphanDeleter.Deletion inFlight = NO_DELETION;
        private boolean skipped;

        Pass(RangeDeletionTask task, boolean throttled) {
            this.task = task;
            this.throttled = throttled;
            range = task.range();
            horizon = purgeHorizon(task);
        }

        /** Returns whether no orphans remain. */
        boolean run() {
            horizon.ifPresent(this::purgeSpan);
            deleteByIndex();
            return !skipped;
        }

        private void purgeSpan(long time) {
            Optional<CollectionEntry> collection = snapshots.catalog().find(task.collection());
            Optional<RecordSpan> span = collection
                    .flatMap(CollectionEntry::ownership)
                    .flatMap(owned -> RecordSpan.within(collection.get(), owned.key(), range));
            if (span.isEmpty()) {
                return;
            }
            try (OrphanScan scan = new OrphanScan(snapshots, collection.get(), span.get())) {
                Optional<OrphanDeleter.Purge> purge = Optional.of(new OrphanDeleter.Purge(time, Optional.of(scan)));
                while (true) {
                    long began = clock.nanos();
                    List<RecordId> ids;
                    try (Snapshot snapshot = snapshots.open()) {
                        ids = isAbandoned(snapshot, task)
                                ? scan.peek(batchSize(snapshot.totals(collection.get())))
                                : List.of();
                    }
                    if (ids.isEmpty()) {
                        break;
                    }
                    scan.consume(submit(collection.get(), ids, purge));
                    throttle(began, !scan.peek(1).isEmpty());
                }
            }
            awaitCommit();
        }

        private void deleteByIndex() {
            Optional<OrphanDeleter.Purge> purge = horizon.map(time -> new OrphanDeleter.Purge(time, Optional.empty()));
            Optional<byte[]> after = Optional.empty();
            for (boolean more = true; more; ) {
                long began = clock.nanos();
                Batch batch = batch(task, after);
                skipped |= batch.over;
                int examined = batch.ids.isEmpty() ? 0 : submit(batch.collection.orElseThrow(), batch.ids, purge);
                after = examined < batch.ids.size() ? Optional.of(batch.entries.get(examined - 1)) : batch.last;
                more = after.isPresent();
                throttle(began, more);
            }
            awaitCommit();
        }

        /** Proposes a deletion, and returns the number of records that it covers. */
        private int submit(CollectionEntry collection, List<RecordId> ids, Optional<OrphanDeleter.Purge> purge) {
            OrphanDeleter.Deletion deletion = orphans.delete(collection, range, ids, purge, operation());
            awaitCommit();
            inFlight = deletion;
            if (deletion.examined() < ids.size()) {
                awaitCommit(); // It holds the locks of the next batch.
            }
            return deletion.examined();
        }

        private void awaitCommit() {
            skipped |= !await(inFlight);
            inFlight = NO_DELETION;
        }

        private boolean isThrottled() {
            return throttled && !cleaning.hasQueuedThreads();
        }

        private void throttle(long began, boolean more) {
            lifetime.checkNotCanceled();
            if (isThrottled()) {
                awaitCommit(); // A client's write then waits for at most one batch.
                background.pace(began);
            }
            for (long waited = 0;
                    more && waited < batchDelayMillis.getAsLong() && isThrottled();
                    waited += DELAY_STEP_MILLIS) {
                clock.pause(DELAY_STEP_MILLIS * 1_000_000);
                lifetime.checkNotCanceled();
            }
        }
    }

    /**
     * Returns the earliest time at which the range was already abandoned, if no read before it has to succeed. That is the start of
     * the snapshot history or, for a task that an operation has brought forward, of its expendable part.
     */
    private Optional<Long> purgeHorizon(RangeDeletionTask task) {
        long start = historyStart();
        List<Long> times = task.isRetainedBy(start) ? expendableBefore.apply(clock.wallMillis()) : List.of(start);
        return times.stream()
                .filter(time -> !task.isRetainedBy(time) && wasAbandoned(task, time))
                .findFirst();
    }

    private boolean wasAbandoned(RangeDeletionTask task, long time) {
        try (Snapshot past = snapshots.at(time).orElse(null)) {
            return past != null && isAbandoned(past, task);
        } catch (CommandException e) {
            if (e.code() != ErrorCode.EXCEEDED_MEMORY_LIMIT) {
                throw e;
            }
            return false;
        }
    }

    /** Whether nothing can write to a task's range. No migration brings it back before the task has finished. */
    private static boolean isAbandoned(Snapshot snapshot, RangeDeletionTask task) {
        return isMeant(snapshot, task)
                && snapshot.catalog()
                        .find(task.collection())
                        .flatMap(CollectionEntry::ownership)
                        .filter(ownership -> !ownership.owned().overlaps(task.range()))
                        .isPresent();
    }

    /**
     * @param collection whose documents they are, by the name it has now
     * @param entries the index entry of each record
     * @param over whether nothing is to be deleted there any more, or not now
     */
    private record Batch(
            Optional<CollectionEntry> collection,
            List<RecordId> ids,
            List<byte[]> entries,
            Optional<byte[]> last,
            boolean over) {
        static final Batch NONE = new Batch(Optional.empty(), List.of(), List.of(), Optional.empty(), false);
        static final Batch OVER = new Batch(Optional.empty(), List.of(), List.of(), Optional.empty(), true);
    }

    /**
     * Whether the row is stored and no documents come into its range: those are unowned too, until the move that brings them is
     * decided.
     */
    private static boolean isMeant(Snapshot snapshot, RangeDeletionTask row) {
        return RANGE_DELETIONS.find(snapshot, row.id()).isPresent()
                && MIGRATION_RECIPIENTS.all(snapshot).stream()
                        .noneMatch(recipient -> recipient.migration().overlaps(row.collection(), row.range()));
    }

    /** The next documents to delete, and where to go on; no place to go on from when the range is done. */
    private Batch batch(RangeDeletionTask row, Optional<byte[]> after) {
        try (Snapshot snapshot = snapshots.open()) {
            if (!isMeant(snapshot, row)) {
                return Batch.OVER;
            }
            Optional<CollectionEntry> entry = snapshot.catalog().find(row.collection());
            Optional<Ownership> ownership = entry.flatMap(CollectionEntry::ownership);

            if (ownership.isEmpty()) {
                return Batch.NONE;
            }
            List<RecordId> ids = new ArrayList<>();

            List<byte[]> entries = new ArrayList<>();
            KeyRange range = row.range();
            ShardKey key = ownership.get().key();
            boolean allOrphans = ShardKeyIndex.choose(entry.get(), key).isPresent()
                    && !ownership.get().owned().overlaps(range);
            Operation looking = operation();
            int most = batchSize(snapshot.totals(entry.get()));
            try (RecordCursor records = snapshot.stored(entry.get()).scanCandidates(key, range, after)) {
                for (int seen = 1; records.next(); seen++) {
                    looking.checkAlive();
                    if (allOrphans || isOrphan(snapshot, entry.get(), range, records.id())) {
                        ids.add(records.id());
                        entries.add(records.position());
                    }
                    if (ids.size() >= most || seen >= 100 * limits.batch) {
                        return new Batch(entry, ids, entries, Optional.of(records.position()), false);
                    }
                }
            }
            return new Batch(entry, ids, entries, Optional.empty(), false);
        }
    }

    private static boolean isOrphan(Snapshot snapshot, CollectionEntry entry, KeyRange range, RecordId id) {
        return snapshot.document(entry, id)
                .filter(document -> OrphanDeleter.isOrphan(entry, range, document))
                .isPresent();
    }

    /**
     * Throws IllegalOperation if a range holds orphans that no migration or range deletion accounts for. Receiving the
     * range would revive them. They are not deleted, because after a forced rejoin they can be the only copies.
     */
    public void checkNoUntrackedOrphans(UUID collection, KeyRange range) {
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> entry = snapshot.catalog().find(collection);
            Optional<Ownership> ownership = entry.flatMap(CollectionEntry::ownership);
            if (ownership.isEmpty() || trackedRanges(snapshot, collection).anyMatch(range::overlaps)) {
                return;
            }
            Operation scan = operation();
            boolean clean = true;
            try (RecordCursor records =
                    snapshot.stored(entry.get()).scanCandidates(ownership.get().key(), range, Optional.empty())) {
                while (clean && records.next()) {
                    scan.checkAlive();
                    clean = !isOrphan(snapshot, entry.get(), range, records.id());
                }
            }
            if (!clean) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "The recipient has orphaned documents of '%s' in the range that are not scheduled for deletion. After a forced rejoin, they can be the only copies. See docs/runbooks/rejoin.md.",
                        entry.get().namespace());
            }
        } catch (StorageFailure e) {
            // The donor would retry an InternalError forever.
            throw ErrorCode.OPERATION_FAILED.because(
                    "The recipient cannot check the range for orphaned documents: %s", e.getMessage());
        }
    }

    /** Returns the ranges whose orphans an incoming migration or a range deletion accounts for. */
    public static Stream<KeyRange> trackedRanges(Snapshot snapshot, UUID collection) {
        return Stream.concat(
                        MIGRATION_RECIPIENTS.all(snapshot).stream().map(MigrationRecipientDocument::migration),
                        RANGE_DELETIONS.all(snapshot).stream().map(RangeDeletionTask::migration))
                .filter(migration -> migration.isOf(collection))
                .map(MigratedRange::range);
    }

    /** Returns a number of documents that rarely exceeds the size of one deletion. */
    private int batchSize(Totals totals) {
        long mean = Math.max(1, totals.bytes() / Math.max(1, totals.documents()));
        int own = background.isYielding() ? limits.batch : IDLE_BATCH_FACTOR * limits.batch;
        int configured = maxBatchSize.getAsInt();
        return Math.clamp(OrphanDeleter.BATCH_BYTES / 2 / mean, 1, configured == 0 ? own : Math.min(own, configured));
    }

    /** Waits for a deletion, and returns whether it skipped nothing. */
    private boolean await(OrphanDeleter.Deletion deletion) {
        int deleted = deletion.commit().getAsInt();
        counters.add(ShardCount.DOCUMENTS_DELETED, deleted);
        counters.add(ShardCount.BYTES_DELETED, deletion.bytes());
        return deleted == deletion.examined();
    }

    private void forget(RangeDeletionTask row) {
        damaged.remove(row);
        RANGE_DELETIONS.delete(atomicWrite, row.id(), operation());
        LOG.debug("cleaned up {} of {}", row.range(), row.migration().namespace());
    }
}
