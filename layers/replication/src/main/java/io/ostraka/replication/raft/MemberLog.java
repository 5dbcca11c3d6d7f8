package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.patch.LogCacheSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This member's Raft log and its checkpoints. Thread-safe. */
@NullMarked
public final class MemberLog {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLog.class);

    private static final long ROLL_WAIT_MILLIS = 100;
    private static final long ROLL_POLL_NANOS = 200_000;

    private final RaftGroup.Settings settings;
    private final Supplier<RaftServer.Division> division;
    private final Checkpoints checkpoints;
    private final EntryApplier applier;
    private final RaftFiles files;
    private final GroupEvents events;
    private final AtomicBoolean truncating = new AtomicBoolean();
    private volatile boolean rolling;

    MemberLog(
            RaftGroup.Settings settings,
            Supplier<RaftServer.Division> division,
            Checkpoints checkpoints,
            EntryApplier applier,
            RaftFiles files,
            GroupEvents events) {
        this.settings = settings;
        this.division = division;
        this.checkpoints = checkpoints;
        this.applier = applier;
        this.files = files;
        this.events = events;
    }

    /** Returns the position of the last entry, committed or not. */
    public LogPosition end() {
        RaftServer.Division self = division.get();
        TermIndex last = Optional.ofNullable(self.getRaftLog().getLastEntryTermIndex())
                .filter(end -> end.getIndex() >= appliedIndex())
                .orElseGet(applier::getLastAppliedTermIndex);
        return new LogPosition(
                self.getMemberId().getGroupId().getUuid(), Math.max(0, last.getTerm()), Math.max(0, last.getIndex()));
    }

    /** Returns the last proposal of a term that has ended by an applied position, unless the log no longer has it. */
    public Optional<LogPosition> lastOfTerm(long term, LogPosition applied) {
        try {
            RaftLog log = division.get().getRaftLog();
            long low = log.getStartIndex();
            long high = applied.index();
            // Terms never decrease along a log, so this finds the first entry of a later one.
            while (low >= 0 && low < high) {
                long middle = (low + high) >>> 1;
                TermIndex entry = log.getTermIndex(middle);
                if (entry == null) {
                    return Optional.empty();
                } else if (entry.getTerm() > term) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            return EntryOrigin.lastBefore(log, high)
                    .filter(last -> last.position().getTerm() == term)
                    .map(last -> new LogPosition(
                            applied.incarnation(), term, last.position().getIndex()));
        } catch (IllegalStateException | RaftFailure closed) {
            return Optional.empty();
        }
    }

    long commitIndex() {
        return division.get().getRaftLog().getLastCommittedIndex();
    }

    /**
     * Raises the commit index to an applied position, because the log does not record each commit. No checkpoint
     * can be created until the replay gets there, and a leader may need one to commit anything.
     */
    void markCommitted(LogPosition stored) {
        // With the last argument, Ratis checks that the entry has this term.
        var _ = division.get().getRaftLog().updateCommitIndex(stored.index(), stored.term(), true);
    }

    long appliedIndex() {
        return applier.getLastAppliedTermIndex().getIndex();
    }

    /** Returns the files that the committed log and its base have lost. Adjacent segments count as one. */
    public List<Path> missingFiles() throws IOException {
        if (events.isClosed()) {
            return List.of();
        }
        List<Path> missing =
                new ArrayList<>(files.missingSegments(division.get().getRaftLog()));
        Optional<LogBase> base = checkpoints.base().current();
        base.map(LogBase::path).filter(Files::notExists).ifPresent(missing::add);
        return applier.isIdle() && base.equals(checkpoints.base().current()) ? missing : List.of();
    }

    /** Whether the log is on disk, all committed entries are applied, and no request or checkpoint is changing files. */
    public boolean isIdle() {
        var log = division.get().getRaftLog();
        return !files.hasWriters()
                && applier.isIdle()
                && log.getFlushIndex() >= log.getNextIndex() - 1
                && appliedIndex() >= log.getLastCommittedIndex();
    }

    /** Returns the progress of the checkpoint that this leader is sending to a member. */
    public Optional<BsonDocument> syncProgress(UUID member) {
        return checkpoints.progress(member.toString());
    }

    /** Whether the log's base is a checkpoint, which keeps the tables of its time on disk. */
    public boolean holdsCheckpoint() {
        return checkpoints.base().current().filter(LogBase::isCheckpoint).isPresent();
    }

    /** Deletes the checkpoints that have been sent or installed. */
    public void deleteUnusedCheckpoints() {
        checkpoints.deleteReleased();
        if (holdsCheckpoint() && applier.isIdle()) {
            var _ = startTruncation();
        }
    }

    /** Flushes the store, and removes the entries that neither it nor a follower needs. Writes continue meanwhile. */
    public void truncate() throws IOException {
        checkpoints.truncate(division.get().getRaftLog());
    }

    /**
     * Takes a step toward deleting the segments with entries up to an index, and returns whether they are gone. The needs of the followers
     * still come first.
     *
     * @param requestEntry makes the primary append an entry
     */
    public boolean discardThrough(long index, Runnable requestEntry) throws IOException {
        List<SegmentFile> segments = checkpoints.segments();
        if (segments.isEmpty() || segments.getFirst().first() > index) {
            return true;
        }
        Optional<SegmentFile> later =
                segments.stream().filter(segment -> segment.first() > index).findFirst();
        if (later.isPresent()) {
            checkpoints.discardBefore(later.get().first());
            truncate();
        } else {
            rollSegment(requestEntry);
        }
        return false;
    }

    /** Ratis closes a segment only when the next entry does not fit, so this lowers the limit until an entry has arrived. */
    private void rollSegment(Runnable requestEntry) {
        rolling = true;
        try {
            resizeCache();
            long next = division.get().getRaftLog().getNextIndex();
            if (!awaitAppend(next)) {
                requestEntry.run();
                var _ = awaitAppend(next);
            }
        } finally {
            rolling = false;
            resizeCache();
        }
    }

    private boolean awaitAppend(long nextIndex) {
        Deadline deadline = Deadline.in(settings.clock(), ROLL_WAIT_MILLIS);
        while (division.get().getRaftLog().getNextIndex() == nextIndex && !deadline.hasPassed()) {
            settings.clock().pause(ROLL_POLL_NANOS);
        }
        return !deadline.hasPassed();
    }

    /** Starts {@link #truncate} in the background. Returns false if it is already running. */
    public boolean startTruncation() {
        boolean starts = !events.isClosed() && truncating.compareAndSet(false, true);
        if (starts) {
            Thread.ofPlatform()
                    .daemon()
                    .name("raft-truncate-" + settings.name())
                    .start(this::truncateInBackground);
        }
        return starts;
    }

    /** Fits the cache of log entries into this member's current part of the heap. Called about once a second. */
    public synchronized void resizeCache() {
        long bytes = RaftLimits.cacheBytes();
        LogCacheSize.set(
                division.get().getRaftLog(),
                bytes,
                rolling ? 1 : Math.min(settings.log().segmentBytes(), bytes / 2));
    }

    private void truncateInBackground() {
        try {
            truncate();
        } catch (IOException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_002_670,
                    "Truncating the Raft log failed and will be retried: {reason}",
                    e.toString());
        } catch (RuntimeException | Error e) {
            if (!events.isClosed() && division.get().getInfo().isAlive()) {
                applier.stop(e);
            }
        } finally {
            truncating.set(false);
        }
    }
}
