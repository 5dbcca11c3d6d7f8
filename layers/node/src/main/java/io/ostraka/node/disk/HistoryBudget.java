package io.ostraka.node.disk;

import io.ostraka.node.apply.PastState;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.undo.UndoRecords;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Finds how much of the snapshot history fits on the disk; see decision 100. It counts undo records, and the dropped data and
 * orphaned documents that wait for the history to pass. Not thread-safe.
 */
@NullMarked
public final class HistoryBudget {
    /** Stays below a tenth, because expired history takes a while to be compacted away. */
    private static final double MAX_DISK_SHARE = 0.09;

    /** The balancer needs this much above the reserve to send a shard four chunks of the default size. */
    private static final long MIGRATION_ROOM_BYTES = 1L << 30;

    /**
     * Orphaned documents that are purged once the history starts at {@code releasedAt} or later.
     *
     * @param documentBytes their uncompressed size
     */
    public record Orphans(UUID collection, long releasedAt, long documentBytes) {}

    private record Retained(long releasedAt, long diskBytes) {}

    private final Engine engine;

    /** Dropped data does not change, so each ident is measured once. */
    private final Map<Integer, Long> droppedBytes = new HashMap<>();

    public HistoryBudget(Engine engine) {
        this.engine = engine;
    }

    /**
     * Returns the most that the history may take. It leaves as much again free, so that it shrinks before a filling
     * disk stops migrations or writes.
     *
     * @param spareBytes the free space above the reserve
     */
    public static long allowance(long diskBytes, long spareBytes) {
        long share = (long) (MAX_DISK_SHARE * diskBytes);
        return Math.clamp(spareBytes - Math.min(MIGRATION_ROOM_BYTES, share), 0, share);
    }

    /**
     * Returns the start of the longest history that fits in {@code allowance} bytes: 0 if all of it fits, and -1 if none.
     *
     * @param drops the time of each retained drop, by ident
     */
    public long affordableFrom(Snapshot snapshot, Map<Integer, Long> drops, List<Orphans> orphans, long allowance) {
        List<Retained> retained = measure(snapshot, drops, orphans);
        List<Long> starts = PastState.bucketStarts(snapshot.store());
        int first = 0;
        while (first < starts.size() && bytesFrom(starts.get(first), retained) > allowance) {
            first++;
        }
        if (first == 0) {
            return 0;
        }
        return first < starts.size() ? starts.get(first) : -1;
    }

    private long bytesFrom(long start, List<Retained> retained) {
        return engine.estimatedBytes(Family.UNDO, UndoRecords.start(start), UndoRecords.start(-1))
                + retained.stream()
                        .filter(data -> Long.compareUnsigned(start, data.releasedAt()) < 0)
                        .mapToLong(Retained::diskBytes)
                        .sum();
    }

    private List<Retained> measure(Snapshot snapshot, Map<Integer, Long> drops, List<Orphans> orphans) {
        List<Retained> retained = new ArrayList<>();
        droppedBytes.keySet().retainAll(drops.keySet());
        drops.forEach((ident, time) ->
                retained.add(new Retained(time, droppedBytes.computeIfAbsent(ident, this::storedBytes))));
        Map<UUID, Double> ratios = new HashMap<>();
        for (Orphans range : orphans) {
            // The orphans of a dropped collection count with the drop.
            double ratio = ratios.computeIfAbsent(
                    range.collection(),
                    uuid -> snapshot.catalog()
                            .find(uuid)
                            .map(entry -> diskBytesPerDocumentByte(snapshot, entry))
                            .orElse(0.0));
            retained.add(new Retained(range.releasedAt(), (long) (ratio * range.documentBytes())));
        }
        return retained;
    }

    private double diskBytesPerDocumentByte(Snapshot snapshot, CollectionEntry collection) {
        long stored = storedBytes(collection.ident())
                + collection.indexes().stream()
                        .mapToLong(index -> storedBytes(index.ident()))
                        .sum();
        return (double) stored / Math.max(1, snapshot.totals(collection).bytes());
    }

    private long storedBytes(int ident) {
        return GarbageSurvey.dataBytes(engine, ident, ident + 1);
    }
}
