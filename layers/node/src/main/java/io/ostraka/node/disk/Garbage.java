package io.ostraka.node.disk;

import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.RangeSweep.Target;
import io.ostraka.storage.StoreSnapshot;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The obsolete data of a collection, of adjacent dropped collections and indexes, or of a log.
 *
 * @param ident the collection or the first dropped ident; 0 for a log
 * @param bytes its estimated size on disk
 * @param countedBytes the collection's stored count of deleted bytes
 */
@NullMarked
record Garbage(Kind kind, int ident, List<Range> ranges, long bytes, long countedBytes) {
    enum Kind {
        DELETED,
        OVERWRITTEN,
        DROPPED,
        OPLOG,
        OPLOG_IMAGES,
        HISTORY
    }

    /** Stays the same while the garbage grows. */
    record Key(Kind kind, int ident) {}

    /** A key range, and an upper bound on its live data. */
    @SuppressWarnings("ArrayRecordComponent")
    record Range(Family family, byte[] from, byte[] to, Target target, long liveBytes) {
        long size(Engine engine) {
            return engine.estimatedBytes(family, from, to);
        }
    }

    Key key() {
        return new Key(kind, ident);
    }

    /** Whether a snapshot has keys in the ranges. One that was opened before a collection was created has none. */
    boolean isRetainedBy(StoreSnapshot snapshot) {
        return ranges.stream().anyMatch(range -> snapshot.retainsKeys(range.family(), range.from(), range.to()));
    }

    /** Returns the current size of the ranges, with their live data. */
    long size(Engine engine) {
        return ranges.stream().mapToLong(range -> range.size(engine)).sum();
    }
}
