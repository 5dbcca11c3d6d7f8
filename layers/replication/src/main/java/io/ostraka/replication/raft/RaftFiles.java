package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.raft.patch.TermFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/** Lists and verifies a member's Raft log, and stops changes to its files. Thread-safe. */
@NullMarked
public final class RaftFiles {
    /** A primary resends refused entries several times a second. After it fails, they must not prevent an election. */
    private static final long REFUSAL_NANOS = 3_000_000_000L;

    private final Clock clock;
    private final Path group;
    private final ReplicatedState state;
    private final LogRetention retention;
    private final TermFile term;
    private final LogDirectory directory;
    private volatile boolean locked;
    private int writers;

    /** The space that the last refused entries need. */
    private volatile long extraBytes;

    /** The entries up to {@code markIndex} total {@code markedBytes} since the previous mark, and later ones {@code laterBytes}. */
    private long markIndex;

    private long markedBytes;
    private long laterBytes;
    private long storedIndex;

    private volatile long offeredNanos;
    private volatile long checkpointRejectedNanos;

    RaftFiles(Path group, ReplicatedState state, LogRetention retention, Clock clock) {
        this.clock = clock;
        this.group = group;
        this.state = state;
        this.retention = retention;
        term = new TermFile(group);
        directory = new LogDirectory(group);
        checkpointRejectedNanos = clock.nanos() - REFUSAL_NANOS;
    }

    LogDirectory directory() {
        return directory;
    }

    TermFile term() {
        return term;
    }

    /** A locked member stores no entries, votes or checkpoints. See {@link MemberLog#isIdle} for those in progress. */
    public synchronized void setLocked(boolean on) {
        locked = on;
    }

    public boolean isLocked() {
        return locked;
    }

    /** While disk space is low, the member keeps less of its log. */
    public void setDiskLow(boolean low) {
        retention.setDiskLow(low);
    }

    /** A member stops replicating before its disk is too full to flush, which would stop the process. */
    boolean acceptsEntries() {
        return !locked && hasRoom();
    }

    /** Whether this member lacks the disk space for entries, or for the checkpoint that the primary is sending. */
    public boolean isPaused() {
        return !hasRoom() || clock.nanos() - checkpointRejectedNanos < REFUSAL_NANOS;
    }

    void recordRejectedCheckpoint() {
        checkpointRejectedNanos = clock.nanos();
    }

    private boolean hasRoom() {
        return state.hasRoom(clock.nanos() - offeredNanos < REFUSAL_NANOS ? extraBytes : 0);
    }

    /** Whether the disk has room for these entries. A large batch is refused until all of it fits. */
    boolean accepts(List<LogEntryProto> entries, long appliedIndex, long commitIndex) {
        if (!entries.isEmpty()) {
            offeredNanos = clock.nanos();
            long incoming = 0;
            for (LogEntryProto entry : entries) {
                var data = entry.getStateMachineLogEntry().getLogData();
                if (data.size() >= RaftEntry.HEADER) {
                    incoming = Math.max(incoming, RaftEntry.extraDiskBytes(data.asReadOnlyByteBuffer()));
                }
            }
            extraBytes = incoming + unappliedBytes(appliedIndex, commitIndex);
        }
        boolean accepted = acceptsEntries();
        if (accepted) {
            extraBytes = 0;
            for (LogEntryProto entry : entries) {
                recordStored(entry);
            }
        }
        return accepted;
    }

    private synchronized void recordStored(LogEntryProto entry) {
        storedIndex = entry.getIndex();
        laterBytes += RaftEntry.appliedBytes(entry);
    }

    /**
     * Returns an upper bound on the space for applying the stored entries. It is 0 once the committed ones are applied: a
     * follower that paused because of later entries would never learn of their commit.
     */
    private synchronized long unappliedBytes(long appliedIndex, long commitIndex) {
        if (appliedIndex >= markIndex) {
            markIndex = storedIndex;
            markedBytes = appliedIndex >= storedIndex ? 0 : laterBytes;
            laterBytes = 0;
        }
        return appliedIndex >= commitIndex ? 0 : RaftEntry.APPLIED_COPIES * (markedBytes + laterBytes);
    }

    /** Returns false if the files are locked. Otherwise the caller must call {@link #endWrite}. */
    public synchronized boolean beginWrite() {
        writers += locked ? 0 : 1;
        return !locked;
    }

    public synchronized void endWrite() {
        writers--;
    }

    synchronized boolean hasWriters() {
        return writers > 0;
    }

    public List<Path> closedSegments() throws IOException {
        return SegmentFile.list(group).stream()
                .filter(segment -> segment.last().isPresent())
                .map(SegmentFile::path)
                .toList();
    }

    /** Returns a segment name for each gap in the committed log. */
    List<Path> missingSegments(RaftLog log) throws IOException {
        // Both ends advance, so reading them in this order gives a range that was on disk throughout the listing.
        long last = Math.min(log.getFlushIndex(), log.getLastCommittedIndex());
        List<SegmentFile> segments = SegmentFile.list(group);
        long next = log.getStartIndex();
        if (next < 0) {
            return List.of();
        }
        List<Path> missing = new ArrayList<>();
        for (SegmentFile segment : segments) {
            if (next < segment.first() && next <= last) {
                missing.add(group.resolve("current", "log_" + next + "-" + (segment.first() - 1)));
            }
            next = Math.max(next, segment.last().orElse(last) + 1);
        }
        if (next <= last) {
            missing.add(group.resolve("current", "log_inprogress_" + next));
        }
        return Collections.unmodifiableList(missing);
    }

    /** Returns the segment that holds an entry, or the log's directory if that segment is missing. */
    Path segmentOf(long index) throws IOException {
        return SegmentFile.list(group).stream()
                .filter(segment ->
                        segment.first() <= index && index <= segment.last().orElse(index))
                .map(SegmentFile::path)
                .findFirst()
                .orElse(group.resolve("current"));
    }

    /** Returns the segments that the next truncation removes, unless a reachable follower needs them. */
    public List<Path> excessSegments() throws IOException {
        long floor = retention.diskFloor();
        return SegmentFile.list(group).stream()
                .filter(segment -> segment.first() < floor)
                .map(SegmentFile::path)
                .toList();
    }

    /** Throws if one of the {@link #closedSegments} is damaged. */
    public static void verifySegment(Path path) throws IOException {
        try {
            SegmentFile segment = SegmentFile.of(path);
            segment.checkComplete(segment.scan());
        } catch (RaftFailure e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
