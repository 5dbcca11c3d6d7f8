package io.ostraka.node.disk;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.OlderSnapshots;
import io.ostraka.storage.RangeSweep;
import io.ostraka.storage.TableListing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sweeps the garbage that a {@link GarbageSurvey} finds, once no snapshot needs it. RocksDB frees it only when later writes
 * happen to reach it. Not thread-safe.
 */
@NullMarked
final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    /** Collects related deletions, and lets ordinary compaction do the work on a busy store. */
    private static final long SURVEY_INTERVAL_MILLIS = 30_000;

    /** A larger catalog is surveyed less often, so that surveys take a bounded share of the time. */
    private static final long MILLIS_PER_COLLECTION = 10;

    private static final long LOW_DISK_MILLIS_PER_COLLECTION = 1;

    /** A job that ran out of space is retried after this many times as long as it ran. */
    private static final int RETRY_FACTOR = 10;

    private static final class Job {
        final Garbage garbage;
        final BooleanSupplier released;
        final Deque<RangeSweep> sweeps = new ArrayDeque<>();
        long retryNanos;
        boolean flushed;
        boolean lackedSpace;

        Job(Garbage garbage, BooleanSupplier released, long nanos) {
            this.garbage = garbage;
            this.released = released;
            retryNanos = nanos;
        }
    }

    private final Engine engine;
    private final StateMachine machine;
    private final Snapshots snapshots;
    private final Clock clock;
    private final SequencedMap<Garbage.Key, Job> jobs = new LinkedHashMap<>();
    private final Map<Family, TableListing> tables = new EnumMap<>(Family.class);
    private final Map<Garbage.Key, Long> sweptSizes = new HashMap<>();
    private long surveyedNanos;

    SpaceReclaimer(Engine engine, StateMachine machine, Snapshots snapshots, Clock clock) {
        this.engine = engine;
        this.machine = machine;
        this.snapshots = snapshots;
        this.clock = clock;
        surveyedNanos = clock.nanos();
    }

    /** Queues new garbage if a survey is due. */
    void plan(boolean diskLow) {
        int collections = snapshots.catalog().size();
        long interval = diskLow
                ? LOW_DISK_MILLIS_PER_COLLECTION * collections
                : SURVEY_INTERVAL_MILLIS + MILLIS_PER_COLLECTION * collections;
        if (clock.nanos() - surveyedNanos < TimeUnit.MILLISECONDS.toNanos(interval)) {
            return;
        }
        surveyedNanos = clock.nanos();

        try (Snapshot snapshot = snapshots.open()) {
            queue(new GarbageSurvey(engine, snapshot, diskLow, sweptSizes)
                    .run(machine.retainedDrops().keySet()));
        }
    }

    private void queue(List<Garbage> found) {
        Map<Family, Long> obsolete = found.stream()
                .flatMap(garbage -> garbage.ranges().stream())
                .collect(Collectors.toMap(
                        Garbage.Range::family,
                        range -> Math.max(0, range.size(engine) - range.liveBytes()),
                        Long::sum));
        Map<Family, Long> live = new EnumMap<>(Family.class);
        obsolete.forEach((family, bytes) ->
                live.put(family, Math.max(0, GarbageSurvey.familyBytes(engine, family) - bytes)));
        OlderSnapshots older = engine.olderSnapshots();
        for (Garbage garbage : found) {
            Job earlier = jobs.get(garbage.key());
            // Later deletions can make the output fit.
            if (earlier == null || (earlier.lackedSpace && garbage.bytes() > earlier.garbage.bytes())) {
                Job job = new Job(
                        garbage,
                        older.closedIf(garbage::isRetainedBy),
                        earlier == null ? clock.nanos() : earlier.retryNanos);
                for (Garbage.Range range : garbage.ranges()) {
                    TableListing listing =
                            tables.computeIfAbsent(range.family(), family -> new TableListing(engine, family, clock));
                    job.sweeps.add(new RangeSweep(
                            engine,
                            listing,
                            range.from(),
                            range.to(),
                            range.target(),
                            live.getOrDefault(range.family(), 0L)));
                }
                jobs.put(garbage.key(), job);
            }
        }
    }

    /** Compacts at most a few files, and returns false if no job can run now. Jobs take turns. */
    boolean step() {
        for (int left = jobs.size(); left > 0; left--) {
            Job job = jobs.sequencedValues().getFirst();
            jobs.putLast(job.garbage.key(), job);
            if (job.sweeps.isEmpty()) {
                engine.files().unlessFrozen(() -> finish(job.garbage));
            } else if (clock.nanos() - job.retryNanos >= 0 && job.released.getAsBoolean() && advance(job)) {
                return true;
            }
        }
        return false;
    }

    private void finish(Garbage garbage) {
        if (garbage.countedBytes() > 0) {
            machine.recordCompaction(garbage.ident(), garbage.countedBytes());
        }
        sweptSizes.put(garbage.key(), garbage.size(engine));
        jobs.remove(garbage.key());
    }

    private boolean advance(Job job) {
        long start = clock.nanos();
        RangeSweep sweep = job.sweeps.removeFirst();
        try {
            if (!job.flushed) {
                engine.files().checkRoomToCompact();
                engine.files().flushUnlessFrozen();
                engine.files().unlessFrozen(machine::trimJournal);
                jobs.values().forEach(each -> each.flushed = true);
            }
            return sweep.step();
        } catch (CommandException e) {
            if (e.code() != ErrorCode.OUT_OF_DISK_SPACE) {
                throw e;
            }
            job.retryNanos = start + Math.max(TimeUnit.SECONDS.toNanos(1), RETRY_FACTOR * (clock.nanos() - start));
            if (!job.lackedSpace) {
                job.lackedSpace = true;
                LogEvent.log(LOG.atWarn(), 20_000_905, "Deleted data stays on disk: {reason}", e.getMessage());
            }
            return false;
        } finally {
            if (!sweep.isDone()) {
                job.sweeps.addLast(sweep);
            }
        }
    }
}
