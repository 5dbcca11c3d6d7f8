package io.ostraka.node.disk;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import io.ostraka.replication.raft.RaftFiles;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.StoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies a member's manifest and immutable files in turn, at a limited average rate. Only one thread may call {@link #step}. */
@NullMarked
public final class Scrubber {
    /** Selects the rate that completes a pass in a day. */
    public static final long AUTOMATIC_RATE = -1;

    private static final long MIN_AUTOMATIC_BYTES_PER_SECOND = 4 << 20;
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    /** A pass is charged at least this much, so that a small store is not read all the time. */
    private static final long MIN_PASS_BYTES = 240 << 20;

    private static final int MAX_LISTED_FILES = 100;

    @FunctionalInterface
    private interface Verifier {
        void verify(Path file) throws IOException;
    }

    private record Target(Path file, Verifier verifier) {}

    private final StoreFiles files;
    private final BackgroundScheduler background;
    private final Supplier<Optional<RaftGroup>> raft;
    private final Clock clock;
    private final Deque<Target> remaining = new ArrayDeque<>();
    private final List<Target> suspects = new ArrayList<>();
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();
    private final AtomicLong verifiedBytes = new AtomicLong();
    private final AtomicLong passes = new AtomicLong();
    private volatile long megabytesPerSecond = AUTOMATIC_RATE;
    private volatile Optional<Scrubber> local = Optional.empty();
    private long debtBytes = MIN_PASS_BYTES;
    private long passBytes;
    private long plannedBytes;
    private long recheckedNanos;

    Scrubber(StoreFiles files, Supplier<Optional<RaftGroup>> raft, BackgroundScheduler background, Clock clock) {
        this.files = files;
        this.background = background;
        this.raft = raft;
        this.clock = clock;
        recheckedNanos = clock.nanos();
    }

    /** Sets the rate; 0 stops scrubbing. */
    public synchronized void setMegabytesPerSecond(long megabytes) {
        megabytesPerSecond = megabytes;
        local.ifPresent(other -> other.setMegabytesPerSecond(megabytes));
    }

    /** Applies this rate to the separate store of the database {@code local}, and reports its damage too. */
    public synchronized void include(Scrubber ofLocal) {
        local = Optional.of(ofLocal);
        ofLocal.setMegabytesPerSecond(megabytesPerSecond);
    }

    /** Does one second's share of the work. */
    void step() throws IOException {
        debtBytes = Math.max(0, debtBytes) - bytesPerSecond();
        if (debtBytes >= 0) {
            return;
        }
        if (remaining.isEmpty()) {
            startPass();
        }
        long start = clock.nanos();
        while (debtBytes < 0 && !remaining.isEmpty() && clock.nanos() - start < STEP_NANOS) {
            long began = clock.nanos();
            Target target = remaining.removeFirst();
            if (verify(target).isPresent()) {
                suspects.add(target);
            }
            background.pace(began);
        }
        if (remaining.isEmpty() || clock.nanos() - recheckedNanos >= RECHECK_NANOS) {
            recheck();
        }
        if (remaining.isEmpty()) {
            debtBytes += Math.max(0, MIN_PASS_BYTES - passBytes);
            passes.incrementAndGet();
        }
    }

    private long bytesPerSecond() {
        long configured = megabytesPerSecond;
        return configured == AUTOMATIC_RATE
                ? Math.max(MIN_AUTOMATIC_BYTES_PER_SECOND, plannedBytes / TimeUnit.DAYS.toSeconds(1))
                : configured << 20;
    }

    private void startPass() throws IOException {
        List<Target> targets = new ArrayList<>();
        files.tables().forEach(table -> targets.add(new Target(table, files::verifyTable)));
        files.metadata().forEach(file -> targets.add(new Target(file, files::verifyMetadata)));
        Optional<RaftFiles> log = raft.get().map(RaftGroup::files);
        if (log.isPresent()) {
            log.get().closedSegments().forEach(segment -> targets.add(new Target(segment, RaftFiles::verifySegment)));
        }
        missingRaftFiles().forEach(file -> targets.add(new Target(file, this::verifyNotMissing)));
        // A member that restarts often must not verify only the first files.
        Collections.rotate(targets, (int) clock.wallMillis());
        remaining.addAll(targets);
        plannedBytes = targets.stream()
                .mapToLong(target -> target.file().toFile().length())
                .sum();
        passBytes = 0;
    }

    private List<Path> missingRaftFiles() throws IOException {
        Optional<RaftGroup> group = raft.get();
        return group.isPresent() ? group.get().log().missingFiles() : List.of();
    }

    private void verifyNotMissing(Path file) throws IOException {
        if (missingRaftFiles().contains(file)) {
            throw new IOException("the file is missing");
        }
    }

    /** Returns the damage, if any. */
    private Optional<IOException> verify(Target target) throws IOException {
        Path file = target.file();
        long size = file.toFile().length();
        debtBytes += size;
        passBytes += size;
        try {
            target.verifier().verify(file);
            verifiedBytes.addAndGet(size);
            damaged.remove(file);
            return Optional.empty();
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("Too many open files")) {
                throw e; // The file may be intact. The next pass verifies it.
            }
            return Optional.of(e);
        }
    }

    /**
     * Reports the failed files that are still in use. Most were deleted by a compaction, a manifest rollover or a log
     * truncation, so they share one listing of the store.
     */
    private void recheck() throws IOException {
        recheckedNanos = clock.nanos();
        if (suspects.isEmpty() && damaged.isEmpty()) {
            return;
        }
        // A resync may have reused a name.
        Map<Path, IOException> failed = new TreeMap<>();
        while (!suspects.isEmpty()) {
            Target target = suspects.removeLast();
            verify(target).ifPresent(error -> failed.put(target.file(), error));
        }
        Set<Path> listed = new HashSet<>(files.tables());
        listed.addAll(files.metadata());
        listed.addAll(missingRaftFiles());
        Predicate<Path> obsolete =
                file -> !listed.contains(file) && (file.startsWith(files.directory()) || Files.notExists(file));
        damaged.removeIf(obsolete);
        failed.keySet().removeIf(obsolete);
        damaged.addAll(failed.keySet());
        failed.forEach((file, error) -> LogEvent.log(
                LOG.atError(),
                20_000_906,
                "{file} is damaged: {reason}. See docs/runbooks/damaged-file.md",
                file,
                error.getMessage()));
    }

    /** Returns {@code serverStatus().scrub}. */
    public BsonDocument status() {
        List<Path> all = new ArrayList<>(damaged);
        local.ifPresent(other -> all.addAll(other.damaged));
        return new BsonDocument("passes", new BsonInt64(passes.get()))
                .append("verifiedBytes", new BsonInt64(verifiedBytes.get()))
                .append("damagedFileCount", new BsonInt32(all.size()))
                .append(
                        "damagedFiles",
                        new BsonArray(all.stream()
                                .sorted()
                                .limit(MAX_LISTED_FILES)
                                .map(file -> new BsonString(file.toString()))
                                .toList()));
    }
}
