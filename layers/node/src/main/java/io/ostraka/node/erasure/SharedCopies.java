package io.ostraka.node.erasure;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.RedoLog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.expiry.SessionExpiry;
import io.ostraka.node.series.SeriesSealer;
import io.ostraka.node.view.Snapshot;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Expires the replicated copies of deleted data on the primary, and records what is left in a mark. */
@NullMarked
final class SharedCopies {
    private final Erasure.Parts parts;
    private final Clock clock;

    SharedCopies(Erasure.Parts parts) {
        this.parts = parts;
        clock = parts.background().clock();
    }

    void expire(Duration retention, ErasureMarks marks, Operation operation) {
        long start = clock.wallMillis();
        Map<ErasureHold, Long> since = new EnumMap<>(ErasureHold.class);
        // Transfers and transactions are read first, because their end deletes data that the other steps must see.
        try (Snapshot snapshot = parts.snapshots().open()) {
            since.putAll(parts.transfers().apply(snapshot));
            snapshot.prepared()
                    .forEach(transaction ->
                            since.merge(ErasureHold.PREPARED, Erasure.millisOf(transaction.time()), Math::min));
        }
        since.put(ErasureHold.SESSIONS, parts.sessions().expire(retention, operation));
        since.put(
                ErasureHold.SAMPLES,
                SampleExpiry.deleteOlder(
                        parts.writer(),
                        parts.snapshots(),
                        start - Erasure.interval(retention).toMillis(),
                        operation));
        for (CollectionEntry series : parts.snapshots().catalog().all(CollectionTrait.TIME_SERIES)) {
            // The sealer leaves the blocks of such an index alone.
            if (series.indexes().stream()
                    .anyMatch(index -> !(index.isReady() && index.hasCurrentKeys()) && isSealed(index.ident()))) {
                since.put(ErasureHold.INDEX, 0L);
            }
            if (isSealed(series.ident()) || series.indexes().stream().anyMatch(index -> isSealed(index.ident()))) {
                new SeriesSealer(parts.units(), parts.guard(), series, operation).runThoroughly(parts.background());
            }
        }
        // A migration can still bring another shard's session records, until they expire.
        long expired = start - SessionExpiry.lifetimeMillis(retention);
        long clearBefore = Math.max(
                marks.newest().map(ErasureMarks.Mark::clearBeforeMillis).orElse(0L),
                Math.min(expired, Collections.min(since.values())));
        List<ErasureHold> holds = since.keySet().stream()
                .filter(hold -> since.getOrDefault(hold, start) < start - retention.toMillis() / 2)
                .toList();
        ErasureMarks.Mark mark;
        try (Snapshot snapshot = parts.snapshots().open()) {
            mark = new ErasureMarks.Mark(
                    start,
                    clearBefore,
                    snapshot.time(),
                    snapshot.position().incarnation(),
                    snapshot.position().index(),
                    RedoLog.load(snapshot.store()).end());
        }
        marks.with(mark, holds).store(parts.writer(), operation);
        // The oplog always keeps its last entry, so an idle replica set needs one after the mark.
        parts.writer().noop(operation);
    }

    private boolean isSealed(int ident) {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return snapshot.store().isSealed(ident);
        }
    }
}
