package io.ostraka.node.disk;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Applier;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.storage.CompactionStep;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import java.util.ArrayList;
import java.util.Arrays;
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
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the key ranges that hold deleted data, once no snapshot needs it. RocksDB does that only when later writes
 * happen to reach them. Dropped ranges are derived from the catalog, so a restart loses no work. Not thread-safe.
 */
@NullMarked
final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);
    private static final long MIN_BYTES = 1 << 20;

    /** Left free for the journal and the manifest while a step runs. */
    private static final long MARGIN_BYTES = 4 << 20;

    /** Live data is rewritten only to free at least this fraction of its size. */
    private static final double MIN_GAIN = 0.1;

    private static final double MIN_GAIN_ON_LOW_DISK = 0.01;

    /** Collects related deletions, and lets ordinary compaction do the work on a busy store. */
    private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The idents, or for the oplog the cluster times, from {@code from} up to {@code to}. */
    private record Range(Family family, long from, long to, boolean deleted) {
        byte[] key(long bound) {
            return family == Family.OPLOG ? Applier.oplogKey(bound, 0) : new RecordStore((int) bound).start();
        }
    }

    private static final class Job {
        final Range range;
        final long createdNanos;
        final BooleanSupplier released;
        byte[] position;
        boolean flushed;
        boolean warned;

        Job(Range range, long createdNanos, BooleanSupplier released) {
            this.range = range;
            this.createdNanos = createdNanos;
            this.released = released;
            position = range.key(range.from());
        }
    }

    /** Identifies a job. A range that grows keeps its job, so their number is bounded by the catalog. */
    private record JobKey(Family family, long from, boolean deleted) {}

    private final Engine engine;
    private final Applier applier;
    private final Views views;
    private final LongSupplier freeBytes;
    private final Clock clock;
    private final Map<JobKey, Job> jobs = new LinkedHashMap<>();
    private final Map<Integer, Long> deletedBytes = new HashMap<>();

    /** Dropped ranges that need no more work. Records that oplog entries refer to remain until those are truncated. */
    private final Set<Range> finished = new HashSet<>();

    private boolean started;

    SpaceReclaimer(Engine engine, Applier applier, Views views, LongSupplier freeBytes, Clock clock) {
        this.engine = engine;
        this.applier = applier;
        this.views = views;
        this.freeBytes = freeBytes;
        this.clock = clock;
    }

    /** Finds the ranges that are worth compacting. */
    void plan(boolean diskLow) {
        double gain = diskLow ? MIN_GAIN_ON_LOW_DISK : MIN_GAIN;
        applier.takeDeletedBytes().forEach((ident, bytes) -> deletedBytes.merge(ident, bytes, Long::sum));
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
            dropped.add(new Range(Family.OPLOG, 0, view.oplogFrom(), true));
            finished.retainAll(dropped);
            for (Range range : dropped) {
                if (!finished.contains(range) && isWorthwhile(range, gain)) {
                    add(range);
                }
            }
            if (!started) {
                started = true;
                // The counts of the previous run are lost, so estimate them. Keys and filters take space too.
                catalog.all()
                        .forEach(entry -> deletedBytes.merge(
                                entry.ident(),
                                size(live(Family.RECORDS, entry.ident()))
                                        - view.totals(entry).bytes()
                                        - 32 * view.totals(entry).documents(),
                                Math::max));
            }
            deletedBytes
                    .entrySet()
                    .removeIf(count -> count.getValue() <= 0
                            || catalog.byIdent(count.getKey())
                                    .map(entry -> count.getValue() >= MIN_BYTES
                                            && count.getValue()
                                                    >= gain * view.totals(entry).bytes()
                                            && addCollection(entry))
                                    .orElse(true));
        }
        if (diskLow && !jobs.isEmpty()) {
            views.history().discardPast();
        }
    }

    /** Returns false if an earlier job, which may not free the latest deletions, is still pending. */
    private boolean addCollection(CollectionEntry collection) {
        if (jobs.containsKey(new JobKey(Family.RECORDS, collection.ident(), false))) {
            return false;
        }
        add(live(Family.RECORDS, collection.ident()));
        collection.indexes().forEach(index -> add(live(Family.INDEX, index.ident())));
        return true;
    }

    private static Range live(Family family, int ident) {
        return new Range(family, ident, ident + 1L, false);
    }

    private static List<Range> gaps(Family family, IntStream used, Catalog catalog) {
        List<Range> gaps = new ArrayList<>();
        int from = 1;
        for (int ident : IntStream.concat(used.sorted(), IntStream.of(catalog.highestIdent() + 1))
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
                && (range.family() != Family.OPLOG
                        || size >= gain * size(new Range(Family.OPLOG, range.to(), -1, false)));
    }

    private long size(Range range) {
        return engine.estimatedBytes(range.family(), range.key(range.from()), range.key(range.to()));
    }

    private void add(Range range) {
        jobs.computeIfAbsent(
                new JobKey(range.family(), range.from(), range.deleted()),
                _ -> new Job(range, clock.nanos(), engine.olderSnapshotsClosed()));
    }

    /** Compacts a few files, and returns false if no job can run now. Jobs take turns. */
    boolean step(boolean diskLow) {
        for (JobKey key : List.copyOf(jobs.keySet())) {
            Job job = Objects.requireNonNull(jobs.get(key));
            if ((diskLow || clock.nanos() - job.createdNanos >= DELAY_NANOS)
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
        if (!job.flushed) {
            if (!hasRoom(job, 0)) {
                return false;
            }
            engine.flush();
            engine.files().unlessFrozen(applier::trimJournal);
            jobs.values().forEach(each -> each.flushed = true);
        }
        CompactionStep step = engine.files().nextStep(range.family(), job.position, end, range.deleted());
        if (!hasRoom(job, step.outputBytes())) {
            return false;
        }
        engine.compact(range.family(), job.position, step.end());
        job.position = step.end();
        return true;
    }

    private boolean hasRoom(Job job, long outputBytes) {
        long needed = outputBytes + engine.files().flushBytes() + MARGIN_BYTES;
        boolean fits = freeBytes.getAsLong() >= needed;
        if (!fits && !job.warned) {
            job.warned = true;
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_905,
                    "Deleted data stays on disk until {bytes} bytes are free for its compaction",
                    needed);
        }
        return fits;
    }
}
