package io.ostraka.node.watch;

import io.ostraka.node.apply.CommitIndex;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.Snapshot;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a snapshot's oplog in the order of change events: by time, step and number. The entries of a cross-shard transaction
 * appear at its commit time. Not thread-safe.
 */
@NullMarked
final class EventLog implements AutoCloseable {
    /** The first position that has not been read. */
    record Position(long time, int step, int number) implements Comparable<Position> {
        private static final Comparator<Position> ORDER = Comparator.comparing(Position::time, Long::compareUnsigned)
                .thenComparingInt(Position::step)
                .thenComparingInt(Position::number);

        static Position after(long time) {
            return new Position(time + 1, 0, 0);
        }

        boolean isAfter(long limit) {
            return Long.compareUnsigned(time, limit) > 0;
        }

        @Override
        public int compareTo(Position other) {
            return ORDER.compare(this, other);
        }
    }

    /** An oplog entry with the time and number of its event. */
    record Entry(OplogRow row, int step) {
        Position position() {
            return new Position(row.time(), step, row.number());
        }

        Position following() {
            return new Position(row.time(), step, row.number() + 1);
        }
    }

    private final Snapshot snapshot;
    private final Position from;
    private final long upTo;
    private final OplogReader oplog;
    private final CommitIndex commits;
    private @Nullable OplogRow nextRow;
    private CommitIndex.@Nullable Segment segment;
    private @Nullable OplogReader segmentRows;

    /** The number of the segment's first event. Transactions with equal commit times share a numbering. */
    private int segmentBase;

    private int segmentRead;
    private long ordinaryTime;

    EventLog(Snapshot snapshot, Position from, long upTo) {
        this.snapshot = snapshot;
        this.from = from;
        this.upTo = upTo;
        oplog = from.step() == 0
                ? new OplogReader(snapshot, from.time(), from.number())
                : new OplogReader(snapshot, from.time() + 1, 0);
        commits = new CommitIndex(snapshot.store(), from.time(), from.step());
        nextRow = oplog.next().orElse(null);
        segment = commits.next();
    }

    /** Returns the next entry, or null after the last one up to the time limit. */
    @Nullable
    Entry next() {
        while (true) {
            OplogRow row = nextRow;
            CommitIndex.Segment committed = segment;
            Entry entry;
            if (row != null
                    && isDue(row.time())
                    && (committed == null || Long.compareUnsigned(row.time(), committed.commitTime()) <= 0)) {
                entry = take(row);
            } else if (committed != null && isDue(committed.commitTime())) {
                entry = take(committed);
            } else {
                return null;
            }
            if (entry != null) {
                return entry;
            }
        }
    }

    private boolean isDue(long time) {
        return Long.compareUnsigned(time, upTo) <= 0;
    }

    private @Nullable Entry take(OplogRow row) {
        nextRow = oplog.next().orElse(null);
        if (row.time() != ordinaryTime && CommitIndex.lists(snapshot.store(), row.time())) {
            return null;
        }
        ordinaryTime = row.time();
        return new Entry(row, 0);
    }

    private @Nullable Entry take(CommitIndex.Segment current) {
        if (current.commitTime() == from.time() && current.step() == from.step()) {
            segmentRead = Math.max(segmentRead, from.number() - segmentBase);
        }
        if (segmentRead >= current.count()) {
            closeSegment();
            segment = commits.next();
            segmentBase =
                    segment != null && segment.commitTime() == current.commitTime() && segment.step() == current.step()
                            ? segmentBase + current.count()
                            : 0;
            segmentRead = 0;
            return null;
        }
        if (segmentRows == null) {
            segmentRows = new OplogReader(snapshot, current.appliedTime(), current.first() + segmentRead);
        }
        OplogRow row = segmentRows.next().orElseThrow();
        return new Entry(
                new OplogRow(
                        current.commitTime(),
                        row.ticks(),
                        segmentBase + segmentRead++,
                        row.term(),
                        row.header(),
                        row.postImage(),
                        row.before()),
                current.step());
    }

    private void closeSegment() {
        if (segmentRows != null) {
            segmentRows.close();
            segmentRows = null;
        }
    }

    @Override
    public void close() {
        closeSegment();
        commits.close();
        oplog.close();
    }
}
