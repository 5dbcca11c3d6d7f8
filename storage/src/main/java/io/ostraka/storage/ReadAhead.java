package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a collection's stored records in order, from segments of record numbers that {@link ScanHelpers} and the caller
 * decompress in parallel. It can give up at any point, and the caller then continues alone. Only
 * {@link #abandonIfUnusedSince} is thread-safe.
 */
@NullMarked
final class ReadAhead implements AutoCloseable {
    static final int MAX_SEGMENT_BYTES = 3 << 19;

    private static final int TARGET_SEGMENT_BYTES = MAX_SEGMENT_BYTES / 2;
    private static final int RECORD_OVERHEAD_BYTES = 48;
    private static final long MIN_WIDTH = 16;
    private static final long MAX_WIDTH = 1L << 20;

    @SuppressWarnings("ArrayRecordComponent")
    record Stored(long number, byte[] value) {}

    private final ReadView view;
    private final RecordStore store;
    private final ScanHelpers helpers;

    /** The segments after the current one, in order. */
    private final Deque<Segment> ahead = new ConcurrentLinkedDeque<>();

    /** Iterators that no segment is using. A reused one keeps its blocks of the table files that it has passed. */
    private final Deque<SnapshotRows> iterators = new ConcurrentLinkedDeque<>();

    private volatile @Nullable Segment current;
    private volatile long usedAt = Clock.SYSTEM.nanos();
    private volatile boolean abandoned;
    private int taken;
    private long width = 512;

    ReadAhead(ReadView view, RecordStore store, ScanHelpers helpers) {
        this.view = view;
        this.store = store;
        this.helpers = helpers;
    }

    /** Returns the first record after a number, or null if there is none or the caller must look for it itself. */
    @Nullable
    Stored next(long after) {
        while (!abandoned) {
            Segment segment = current;
            long from = after + 1;
            if (segment != null) {
                while (taken < segment.records.size()) {
                    Stored record = segment.records.get(taken++);
                    if (record.number > after) {
                        return record;
                    }
                }
                if (segment.resumeAt == 0) {
                    return null;
                }
                from = Math.max(from, segment.resumeAt);
                long covered = Math.min(segment.to, segment.resumeAt) - segment.from;
                width = Math.clamp(
                        covered * TARGET_SEGMENT_BYTES / Math.max(1, segment.bytes),
                        MIN_WIDTH,
                        Math.min(MAX_WIDTH, 2 * width));
            }
            current = read(from);
            taken = 0;
            usedAt = Clock.SYSTEM.nanos();
        }
        return null;
    }

    /** Returns the segment that covers a number, after scheduling those that follow it. */
    private Segment read(long from) {
        Segment first = ahead.poll();
        for (; first != null && first.to <= from; first = ahead.poll()) {
            first.claimed.set(true);
        }
        if (first == null) {
            first = new Segment(from, from + width);
        } else if (first.from > from) {
            // The previous segment was full before its end.
            ahead.addFirst(first);
            first = new Segment(from, Math.min(first.from, from + width));
        }
        for (int count = ahead.size(); count < helpers.segmentsAhead(); count++) {
            Segment last = ahead.peekLast();
            long start = (last == null ? first : last).to;
            Segment later = new Segment(start, start + width);
            ahead.add(later);
            helpers.offer(later);
        }
        first.run();
        for (Segment later : ahead) {
            if (!first.done.isDone()) {
                later.run();
            }
        }
        first.done.join(); // A helper is reading it, which takes as long as reading it here.
        return first;
    }

    /** Drops the buffered records if none were requested since a time of the system clock, and returns whether it did. */
    boolean abandonIfUnusedSince(long nanos) {
        boolean unused = usedAt - nanos < 0;
        if (unused) {
            abandon();
        }
        return unused;
    }

    private void abandon() {
        abandoned = true;
        current = null;
        for (Segment segment = ahead.poll(); segment != null; segment = ahead.poll()) {
            segment.claimed.set(true);
        }
        closeIterators();
    }

    private void closeIterators() {
        for (SnapshotRows rows = iterators.poll(); rows != null; rows = iterators.poll()) {
            rows.close();
        }
    }

    @Override
    public void close() {
        abandon();
        helpers.leave(this);
    }

    /** The records from one number up to another, exclusive. The first thread that runs it reads them. */
    private final class Segment implements Runnable {
        final long from;
        final long to;
        final AtomicBoolean claimed = new AtomicBoolean();
        final CompletableFuture<Boolean> done = new CompletableFuture<>();
        final List<Stored> records = new ArrayList<>();
        long bytes;

        /** The number of the next stored record. 0 after the last record, a large one or an error. */
        long resumeAt;

        Segment(long from, long to) {
            this.from = from;
            this.to = to;
        }

        @Override
        public void run() {
            if (claimed.getAndSet(true)) {
                return;
            }
            SnapshotRows rows = iterators.poll();
            try {
                rows = rows != null ? rows : view.sequentialStoredRows(Family.RECORDS, store.start(), store.end());
                read(rows);
            } catch (RuntimeException repeatedByTheCaller) {
                resumeAt = 0;
            } finally {
                if (rows != null) {
                    iterators.push(rows);
                }
                if (abandoned) {
                    closeIterators();
                }
                done.complete(true);
            }
        }

        private void read(SnapshotRows rows) {
            for (boolean found = rows.seek(store.key(RecordId.of(from))); found; found = rows.next()) {
                long number = Keys.getLong(rows.key(), Integer.BYTES);
                if (number >= to || bytes >= MAX_SEGMENT_BYTES) {
                    resumeAt = number;
                    return;
                }
                // Large documents must be charged to their request.
                byte[] value = rows.smallValue();
                if (value == null) {
                    return;
                }
                records.add(new Stored(number, value));
                bytes += value.length + RECORD_OVERHEAD_BYTES;
            }
        }
    }
}
