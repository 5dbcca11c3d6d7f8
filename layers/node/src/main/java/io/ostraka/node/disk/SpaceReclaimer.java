package io.ostraka.node.disk;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.undo.UndoRecords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the key ranges that hold deleted data, once no snapshot needs it. RocksDB does that only when later writes
 * happen to reach them. Dropped ranges are derived from the catalog and deletions from stored counts, so both survive a
 * restart. Not thread-safe.
 */
@NullMarked
final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);
    private static final long MIN_BYTES = 1 << 20;

    /** Ranges under {@link #MIN_BYTES} are compacted together once they hold this much deleted data. */
    private static final long MIN_GROUP_BYTES = 4 << 20;

    /** The most that a record's key, filter and index entries add to its document. */
    private static final long RECORD_OVERHEAD_BYTES = 32;

    /** Live data is rewritten only to free at least this fraction of its size. */
    private static final double MIN_GAIN = 0.1;

    private static final double MIN_GAIN_ON_LOW_DISK = 0.01;

    /** Collects related deletions, and lets ordinary compaction do the work on a busy store. */
    private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A job that ran out of space is retried after this many times as long as it ran. */
    private static final int RETRY_FACTOR = 10;

    /** The idents, or for the oplog the cluster times, from {@code from} up to {@code to}. */
    private record Range(Family family, long from, long to, boolean deleted) {
        boolean contains(Range other) {
            return family == other.family && from <= other.from && other.to <= to;
        }

        byte[] key(long bound) {
            return switch (family) {
                case OPLOG -> deleted ? OplogRow.key(bound, 0) : OplogImages.key((int) bound);
                case UNDO -> UndoRecords.start(bound);
                default -> new RecordStore((int) bound).start();
            };
        }
    }

    private static final Range OPLOG_IMAGES = new Range(Family.OPLOG, 0, -1, false);

    /** A range with too little deleted data for a job of its own. */
    private record Fragment(Range range, long deletedBytes, Runnable onQueued) {}

    /**
     * The deletions in a collection that are not queued yet.
     *
     * @param storedBytes the stored count, which also covers the queued deletions
     * @param share the deleted fraction of the collection
     */
    private record Deletions(CollectionEntry collection, long bytes, long storedBytes, double share) {}

    private static final class Job {
        final Range range;
        final long createdNanos;
        BooleanSupplier released;
        byte[] position;
        long liveBytes;
        long retryNanos;
        boolean flushed;
        boolean warned;

        Job(Range range, long createdNanos, long liveBytes, BooleanSupplier released) {
            this.liveBytes = liveBytes;
            this.range = range;
            this.createdNanos = createdNanos;
            this.released = released;
            retryNanos = createdNanos;
            position = range.key(range.from());
        }
    }

    /** Identifies a job. A range that grows keeps its job, so their number is bounded by the catalog. */
    private record JobKey(Family family, long from, boolean deleted) {}

    private final Engine engine;
    private final StateMachine machine;
    private final Views views;
    private final Clock clock;
    private final Map<JobKey, Job> jobs = new LinkedHashMap<>();

    /** The part of each collection's stored count of deleted bytes that has been queued, by ident. */
    private final Map<Integer, Long> queuedBytes = new HashMap<>();

    /** Dropped ranges that need no more work. Records that oplog entries refer to remain until those are truncated. */
    private final Set<Range> finished = new HashSet<>();

    /** Dropped ranges that were queued with their neighbors. The estimated size of an empty range can be a block. */
    private final Set<Range> grouped = new HashSet<>();

    /** The deleted fraction of each queued range until it is compacted. A job skips a range that is small on disk. */
    private final Map<Range, Double> deletedShares = new HashMap<>();

    /** The size on disk at which each collection was last found to hold obsolete data, by ident. */
    private final Map<Integer, Long> oversized = new HashMap<>();

    private boolean started;
    /** The start of the oplog when its base images were last queued for compaction. */
    private long imagesQueuedAt;

    SpaceReclaimer(Engine engine, StateMachine machine, Views views, Clock clock) {
        this.engine = engine;
        this.machine = machine;
        this.views = views;
        this.clock = clock;
    }

    /** Finds the ranges that are worth compacting. */
    void plan(boolean diskLow) {
        views.pruneCounters();
        double gain = diskLow ? MIN_GAIN_ON_LOW_DISK : MIN_GAIN;
        engine.files().unlessFrozen(this::recordCompactions);
        try (View view = views.open()) {
            Catalog catalog = view.catalog();
            Set<Range> dropped = new LinkedHashSet<>(
                    gaps(Family.RECORDS, catalog.all().stream().mapToInt(CollectionEntry::ident), catalog));
            dropped.addAll(gaps(
                    Family.INDEX,
                    catalog.all().stream()
                            .flatMap(entry -> entry.indexes().stream())
                            .mapToInt(IndexEntry::ident),
                    catalog));
            List<Deletions> deletions = findDeletions(view, gain);
            addFragments(view, dropped, deletions, gain);
            dropped.add(new Range(Family.OPLOG, 0, view.oplogFrom(), true));
            dropped.add(new Range(Family.UNDO, 0, view.historyStart(), true));
            finished.retainAll(dropped);
            for (Range range : dropped) {
                if (!finished.contains(range) && isWorthwhile(range, gain)) {
                    add(range);
                }
            }
            if (view.oplogFrom() != imagesQueuedAt
                    && size(OPLOG_IMAGES) - MIN_BYTES
                            > (1 + gain) * view.oplogTotals().bytes()) {
                imagesQueuedAt = view.oplogFrom();
                add(OPLOG_IMAGES);
            }
            if (!started || diskLow) {
                addOversized(view);
                started = true;
            }
            deletions.forEach(this::addDeletions);
        }
    }

    private List<Deletions> findDeletions(View view, double gain) {
        List<Deletions> found = new ArrayList<>();
        for (CollectionEntry entry : view.catalog().all()) {
            long stored = MetaRows.deletedBytes(view.store(), entry.ident());
            long bytes = stored - queuedBytes.getOrDefault(entry.ident(), 0L);
            if (bytes > 0) {
                long remaining = view.totals(entry).bytes();
                if (bytes >= gain * remaining) {
                    found.add(new Deletions(entry, bytes, stored, (double) bytes / (bytes + remaining)));
                }
            }
        }
        return found;
    }

    /** Queues deletions that are large enough for jobs of their own. */
    private void addDeletions(Deletions deletions) {
        if (deletions.bytes() >= MIN_BYTES && addCollection(deletions.collection())) {
            markQueued(deletions);
            for (Range range : ranges(deletions.collection())) {
                deletedShares.merge(range, deletions.share(), (old, next) -> old + (1 - old) * next);
            }
        }
    }

    private void markQueued(Deletions deletions) {
        queuedBytes.put(deletions.collection().ident(), deletions.storedBytes());
    }

    /** Lowers the stored counts of the collections whose jobs have finished. */
    private void recordCompactions() {
        Map.copyOf(queuedBytes).forEach((ident, bytes) -> {
            if (views.catalog().byIdent(ident).filter(this::awaitsCompaction).isEmpty()) {
                machine.recordCompaction(ident, bytes);
                queuedBytes.remove(ident);
            }
        });
    }

    private boolean awaitsCompaction(CollectionEntry collection) {
        return deletedShares.containsKey(live(Family.RECORDS, collection.ident()))
                || ranges(collection).stream()
                        .anyMatch(range -> jobs.values().stream().anyMatch(job -> job.range.contains(range)));
    }

    /** Finds deleted data that is spread over many small collections and indexes. */
    private void addFragments(View view, Set<Range> dropped, List<Deletions> deletions, double gain) {
        grouped.retainAll(dropped);
        List<Fragment> fragments = new ArrayList<>();
        for (Range range : dropped) {
            if (!grouped.contains(range)) {
                fragments.add(new Fragment(range, size(range), () -> grouped.add(range)));
            }
        }
        for (Deletions each : deletions) {
            if (each.bytes() < MIN_BYTES) {
                for (Range range : ranges(each.collection())) {
                    fragments.add(new Fragment(range, (long) (each.share() * size(range)), () -> markQueued(each)));
                }
            }
        }
        deletedShares
                .keySet()
                .retainAll(view.catalog().all().stream()
                        .flatMap(entry -> ranges(entry).stream())
                        .collect(Collectors.toSet()));
        deletedShares.forEach((range, share) -> {
            long size = size(range);
            if (size < MIN_BYTES) {
                fragments.add(new Fragment(range, (long) (share * size), () -> deletedShares.remove(range)));
            }
        });
        fragments.removeIf(
                each -> each.deletedBytes() == 0 || (each.range().deleted() && each.deletedBytes() >= MIN_BYTES));
        fragments.sort(Comparator.comparing(
                Fragment::range, Comparator.comparing(Range::family).thenComparingLong(Range::from)));
        addGroups(fragments, gain);
    }

    /** Queues each run of the sorted fragments that is worth rewriting the live data between them. */
    private void addGroups(List<Fragment> fragments, double gain) {
        for (int start = 0, end; start < fragments.size(); start = end) {
            Range group = fragments.get(start).range();
            long deleted = fragments.get(start).deletedBytes();
            for (end = start + 1; end < fragments.size(); end++) {
                Fragment next = fragments.get(end);
                Range wider =
                        new Range(group.family(), group.from(), next.range().to(), false);
                if (next.range().family() != group.family() || deleted + next.deletedBytes() < gain * size(wider)) {
                    break;
                }
                group = wider;
                deleted += next.deletedBytes();
            }
            if (deleted >= MIN_GROUP_BYTES && !jobs.containsKey(new JobKey(group.family(), group.from(), false))) {
                add(group);
                fragments.subList(start, end).forEach(each -> each.onQueued().run());
            }
        }
    }

    /** Finds what the counts of deleted bytes miss: overwritten documents, and the deletions of earlier releases. */
    private void addOversized(View view) {
        oversized.keySet().removeIf(ident -> view.catalog().byIdent(ident).isEmpty());
        for (CollectionEntry entry : view.catalog().all()) {
            long size = size(live(Family.RECORDS, entry.ident()));
            long live = liveBytes(view, entry);
            if (size - live < MIN_BYTES || size - live < MIN_GAIN * live) {
                oversized.remove(entry.ident());

            } else if (size != oversized.getOrDefault(entry.ident(), 0L) && addCollection(entry)) {
                oversized.put(entry.ident(), size);
            }
        }
    }

    private static long liveBytes(View view, CollectionEntry entry) {
        Totals totals = view.totals(entry);
        return totals.bytes() + RECORD_OVERHEAD_BYTES * totals.documents();
    }

    /** Returns the most that compacting a range can keep, once older snapshots have closed. */
    private long liveBytes(Range range) {
        if (range.equals(OPLOG_IMAGES)) {
            try (View view = views.open()) {
                return view.oplogTotals().bytes();
            }
        }
        if (range.family() != Family.RECORDS) {
            return range.deleted() ? 0 : Long.MAX_VALUE;
        }
        try (View view = views.open()) {
            if (!range.deleted() && range.to() - range.from() > 1) {
                return view.catalog().all().stream()
                        .filter(entry -> entry.ident() >= range.from() && entry.ident() < range.to())
                        .mapToLong(entry -> liveBytes(view, entry))
                        .sum();
            }
            return view.catalog()
                    .byIdent((int) range.from())
                    .map(entry -> liveBytes(view, entry))
                    // A drop keeps the records that oplog entries of data format 4 refer to.
                    .orElseGet(() -> engine.files()
                            .remainingBytes(range.family(), range.key(range.from()), range.key(range.to())));
        }
    }

    /** Returns false if an earlier job, which may not free the latest deletions, is still pending. */
    private boolean addCollection(CollectionEntry collection) {
        if (jobs.containsKey(new JobKey(Family.RECORDS, collection.ident(), false))) {
            return false;
        }
        ranges(collection).forEach(this::add);
        return true;
    }

    private static List<Range> ranges(CollectionEntry collection) {
        List<Range> ranges = new ArrayList<>(List.of(live(Family.RECORDS, collection.ident())));
        collection.indexes().forEach(index -> ranges.add(live(Family.INDEX, index.ident())));
        return ranges;
    }

    private static Range live(Family family, int ident) {
        return new Range(family, ident, ident + 1L, false);
    }

    private List<Range> gaps(Family family, IntStream used, Catalog catalog) {
        List<Range> gaps = new ArrayList<>();
        int from = 1;
        for (int ident : IntStream.concat(
                        IntStream.concat(
                                        used,
                                        machine.retainedIdents().stream()
                                                .mapToInt(Integer::intValue)
                                                .filter(each -> each <= catalog.highestIdent()))
                                .sorted(),
                        IntStream.of(catalog.highestIdent() + 1))
                .toArray()) {
            if (ident > from) {
                gaps.add(new Range(family, from, ident, true));
            }
            from = ident + 1;
        }
        return gaps;
    }

    private boolean isWorthwhile(Range range, double gain) {
        long size = size(range);
        return size >= MIN_BYTES
                && (range.family() == Family.RECORDS
                        || range.family() == Family.INDEX
                        || size >= gain * size(new Range(range.family(), range.to(), -1, true)));
    }

    private long size(Range range) {
        return engine.estimatedBytes(range.family(), range.key(range.from()), range.key(range.to()));
    }

    private void add(Range range) {
        jobs.computeIfAbsent(
                new JobKey(range.family(), range.from(), range.deleted()),
                _ -> new Job(range, clock.nanos(), liveBytes(range), engine.olderSnapshotsClosed()));
    }

    /** Compacts a few files, and returns false if no job can run now. Jobs take turns. */
    boolean step(boolean diskLow) {
        for (JobKey key : List.copyOf(jobs.keySet())) {
            Job job = Objects.requireNonNull(jobs.get(key));
            if ((diskLow || clock.nanos() - job.createdNanos >= DELAY_NANOS)
                    && clock.nanos() - job.retryNanos >= 0
                    && job.released.getAsBoolean()
                    && advance(job)) {
                jobs.remove(key);
                if (!Arrays.equals(job.position, job.range.key(job.range.to()))) {
                    jobs.put(key, job);
                } else if (job.range.deleted()) {
                    if (job.range.family() == Family.OPLOG) {
                        finished.clear();
                    }
                    finished.add(job.range);
                }
                return true;
            }
        }
        return false;
    }

    private boolean advance(Job job) {
        Range range = job.range;
        byte[] end = range.key(range.to());
        if (size(range) < MIN_BYTES) {
            job.position = end;
            return true;
        }
        long live = liveBytes(range);
        long start = clock.nanos();
        try {
            if (!job.flushed) {
                engine.files().checkRoomToCompact();
                engine.files().flushUnlessFrozen();
                engine.files().unlessFrozen(machine::trimJournal);
                jobs.values().forEach(each -> each.flushed = true);
            }
            job.position = engine.files()
                    .compactStep(range.family(), job.position, end, Math.max(live, job.liveBytes), () -> {});
            deletedShares.remove(range);
            return true;
        } catch (CommandException e) {
            if (e.code() != ErrorCode.OUT_OF_DISK_SPACE) {
                throw e;
            }
            job.retryNanos = start + RETRY_FACTOR * (clock.nanos() - start);
            if (live < job.liveBytes) {
                // Later deletions can make the output fit, once their snapshots have closed too.
                job.liveBytes = live;
                job.released = engine.olderSnapshotsClosed();
            } else if (!job.warned) {
                job.warned = true;
                LogEvent.log(LOG.atWarn(), 20_000_905, "Deleted data stays on disk: {reason}", e.getMessage());
            }
            return false;
        }
    }
}
