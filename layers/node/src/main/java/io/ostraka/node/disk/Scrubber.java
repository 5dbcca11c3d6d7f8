package io.ostraka.node.disk;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.replication.ReplicatedState;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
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
    public static final long DEFAULT_MEGABYTES_PER_SECOND = 4;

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
    private final ReplicatedState state;
    private final Supplier<Optional<RaftGroup>> raft;
    private final Clock clock;
    private final Deque<Target> remaining = new ArrayDeque<>();
    private final Set<Path> damaged = ConcurrentHashMap.newKeySet();
    private final AtomicLong verifiedBytes = new AtomicLong();
    private final AtomicLong passes = new AtomicLong();
    private volatile long bytesPerSecond = DEFAULT_MEGABYTES_PER_SECOND << 20;
    private volatile Optional<Scrubber> local = Optional.empty();
    private long debtBytes = MIN_PASS_BYTES;
    private long passBytes;

    Scrubber(StoreFiles files, ReplicatedState state, Supplier<Optional<RaftGroup>> raft, Clock clock) {
        this.files = files;
        this.state = state;
        this.raft = raft;
        this.clock = clock;
    }

    /** Sets the rate; 0 stops scrubbing. */
    public synchronized void setMegabytesPerSecond(long megabytes) {
        bytesPerSecond = megabytes << 20;
        local.ifPresent(other -> other.setMegabytesPerSecond(megabytes));
    }

    /** Applies this rate to the separate store of the database {@code local}, and reports its damage too. */
    public synchronized void include(Scrubber ofLocal) {
        local = Optional.of(ofLocal);
        ofLocal.setMegabytesPerSecond(bytesPerSecond >> 20);
    }

    /** Does one second's share of the work. */
    void step() throws IOException {
        debtBytes = Math.max(0, debtBytes) - bytesPerSecond;
        if (debtBytes >= 0) {
            return;
        }
        if (remaining.isEmpty()) {
            startPass();
        }
        while (debtBytes < 0 && !remaining.isEmpty()) {
            verify(remaining.removeFirst());
        }
        if (remaining.isEmpty()) {
            debtBytes += Math.max(0, MIN_PASS_BYTES - passBytes);
            for (Path file : List.copyOf(damaged)) {
                if (!isInUse(file)) {
                    damaged.remove(file);
                }
            }
            passes.incrementAndGet();
        }
    }

    private void startPass() throws IOException {
        List<Target> targets = new ArrayList<>();
        files.tables().forEach(table -> targets.add(new Target(table, files::verifyTable)));
        files.metadata().forEach(file -> targets.add(new Target(file, files::verifyMetadata)));
        Optional<RaftFiles> log = raft.get().map(RaftGroup::files);
        if (log.isPresent()) {
            log.get().closedSegments().forEach(segment -> targets.add(new Target(segment, RaftFiles::verifySegment)));
            for (Path file : log.get().checkpointFiles()) {
                if (file.endsWith("CURRENT") || files.isObsoleteTable(file) || damaged.contains(file)) {
                    targets.add(new Target(file, state::verifySaved));
                }
            }
        }
        missingRaftFiles().forEach(file -> targets.add(new Target(file, this::verifyNotMissing)));
        // A member that restarts often must not verify only the first files.
        Collections.rotate(targets, (int) clock.wallMillis());
        remaining.addAll(targets);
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

    private void verify(Target target) throws IOException {
        Path file = target.file();
        long size = file.toFile().length();
        debtBytes += size;
        passBytes += size;
        try {
            target.verifier().verify(file);
            verifiedBytes.addAndGet(size);
            damaged.remove(file);
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("Too many open files")) {
                throw e; // The file may be intact. The next pass verifies it.
            }
            if (isInUse(file)) {
                damaged.add(file);
                LogEvent.log(
                        LOG.atError(),
                        20_000_906,
                        "{file} is damaged: {reason}. Resync this member or restore a backup; see docs/operations/recovery.md",
                        file,
                        e.getMessage());
            }
        }
    }

    /** Compaction and log truncation delete files during a pass. */
    private boolean isInUse(Path file) throws IOException {
        return file.startsWith(files.directory())
                ? files.tables().contains(file) || files.metadata().contains(file)
                : Files.exists(file) || missingRaftFiles().contains(file);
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
