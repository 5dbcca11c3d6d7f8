package io.ostraka.undo.moment;

import io.ostraka.core.operation.TimeEncoding;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Groups the writes of one kind to one collection. A bulk write commits many documents at each cluster time, which sets it apart
 * from the application's steady single writes. Not thread-safe.
 */
@NullMarked
final class Bursts {
    /** A longer pause ends a run. */
    private static final long MAX_PAUSE_MILLIS = 1_000;

    /** A single write this close to a bulk write can be the part of it on one shard, or its remainder. */
    private static final long ADJACENT_MILLIS = 20;

    private final TimeEncoding encoding;
    private final Consumer<Moment> finished;
    private final Deque<Moment> recentSingles = new ArrayDeque<>();
    private @Nullable Moment commit;
    private @Nullable Moment bulk;
    private @Nullable Moment singles;
    private long lastBulkMillis;

    Bursts(TimeEncoding encoding, Consumer<Moment> finished) {
        this.encoding = encoding;
        this.finished = finished;
    }

    /** Takes the next write in time order. */
    void add(Moment write) {
        if (commit != null && commit.last().equals(write.last())) {
            commit = commit.plus(write);
        } else {
            endCommit();
            commit = write;
        }
    }

    void finish() {
        endCommit();
        settleSinglesBefore(Long.MAX_VALUE);
        Stream.concat(Stream.ofNullable(bulk), Stream.ofNullable(singles)).forEach(finished);
    }

    private void endCommit() {
        Moment ended = commit;
        if (ended == null) {
            return;
        }
        long millis = encoding.wallMillis(ended.last());
        settleSinglesBefore(millis - ADJACENT_MILLIS);
        if (ended.count() > 1) {
            bulk = extend(bulk, recentSingles.stream().reduce(ended, Moment::plus));
            recentSingles.clear();
            lastBulkMillis = millis;
        } else if (bulk != null && millis - lastBulkMillis <= ADJACENT_MILLIS) {
            bulk = bulk.plus(ended);
        } else {
            recentSingles.add(ended);
        }
    }

    private void settleSinglesBefore(long millis) {
        while (!recentSingles.isEmpty()
                && encoding.wallMillis(recentSingles.getFirst().last()) < millis) {
            singles = extend(singles, recentSingles.remove());
        }
    }

    private Moment extend(@Nullable Moment run, Moment next) {
        if (run == null) {
            return next;
        }
        if (encoding.wallMillis(next.first()) - encoding.wallMillis(run.last()) <= MAX_PAUSE_MILLIS) {
            return run.plus(next);
        }
        finished.accept(run);
        return next;
    }
}
