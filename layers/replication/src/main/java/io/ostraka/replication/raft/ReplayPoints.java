package io.ostraka.replication.raft;

import io.ostraka.replication.LogPosition;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the applied positions after which a replay can start: those that do not lie between the parts of a batch. The
 * apply thread records them, and one other thread at a time reads them.
 */
@NullMarked
final class ReplayPoints {
    /** The indexes of batches that ended between the parts of another. */
    private final NavigableSet<Long> interleaved = new ConcurrentSkipListSet<>();

    private volatile TermIndex latest = TermIndex.valueOf(0, RaftLog.INVALID_LOG_INDEX);
    private volatile long lastBatchIndex;

    /** Records a batch before the store can contain it. */
    void beforeBatch(long index, boolean isReplayPoint) {
        if (!isReplayPoint) {
            interleaved.add(index);
        }
        lastBatchIndex = index;
    }

    void reached(TermIndex point) {
        latest = point;
    }

    TermIndex latest() {
        return latest;
    }

    /** Returns the latest point, and forgets the batches before it. */
    TermIndex begin() {
        TermIndex point = latest;
        interleaved.headSet(point.getIndex()).clear();
        return point;
    }

    /** Returns the point for a store that was copied after {@link #begin}, or empty if no replay can start from it. */
    Optional<TermIndex> of(LogPosition copied, TermIndex begun) {
        if (copied.index() <= begun.getIndex()) {
            return Optional.of(begun);
        }
        // After a restart, the store is ahead of the replay.
        return copied.index() > lastBatchIndex || interleaved.contains(copied.index())
                ? Optional.empty()
                : Optional.of(TermIndex.valueOf(copied.term(), copied.index()));
    }
}
