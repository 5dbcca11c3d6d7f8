package io.ostraka.sharding.mover;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.storage.RecordWatch;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks which session records a donor has written since each of its recent migrations began; see decision 104. It watches the
 * store, so it also sees the records that arrive from other shards. It lasts for one term as primary. Thread-safe.
 */
@NullMarked
final class SessionChanges implements AutoCloseable {
    private static final int MAX_PERIODS = 256;

    /**
     * The time from the start of one migration to the start of the next.
     *
     * @param start the donor's last cluster time when the watch had been opened
     */
    private record Period(UUID migration, long start, RecordWatch watch) {
        /** The time distinguishes the primaries that have run one migration. */
        BsonBinary marker() {
            return new BsonBinary(ByteBuffer.allocate(3 * Long.BYTES)
                    .putLong(migration.getMostSignificantBits())
                    .putLong(migration.getLeastSignificantBits())
                    .putLong(start)
                    .array());
        }
    }

    private final Snapshots snapshots;
    private final Deque<Period> periods = new ArrayDeque<>();
    private int watchedIdent;
    private boolean used;
    private boolean closed;

    SessionChanges(Snapshots snapshots) {
        this.snapshots = snapshots;
    }

    /** Starts a period. Call it before the migration serves any record. */
    synchronized void begin(UUID migration) {
        Optional<CollectionEntry> records = snapshots.catalog().find(ReservedCollections.TRANSACTIONS);
        if (closed || records.isEmpty()) {
            return;
        }
        if (records.get().ident() != watchedIdent) {
            clear();
            watchedIdent = records.get().ident();
        }
        // The watches overlap, so that no write falls between them.
        RecordWatch watch = snapshots.watchRecords(records.get());
        closeWatch();
        periods.addLast(new Period(migration, snapshots.time(), watch));
        if (periods.size() > MAX_PERIODS) {
            periods.removeFirst();
        }
        used = true;
    }

    /** Returns the marker that a recipient may quote after it has stored all records that a migration serves from now on. */
    synchronized Optional<BsonBinary> markerOf(UUID migration) {
        return periodOf(migration).map(Period::marker);
    }

    /** Selects the records that a migration may skip, because they have not changed since a marker. In doubt, it selects none. */
    synchronized Predicate<RecordId> unchangedSince(Optional<BsonBinary> marker, UUID migration) {
        List<RecordWatch> watches = periods.stream()
                .dropWhile(period -> !marker.equals(Optional.of(period.marker())))
                .map(Period::watch)
                .toList();
        // A write that was being applied when the period began has reached the earlier watch once the time has
        // advanced.
        boolean settled = periodOf(migration)
                .filter(period -> Long.compareUnsigned(snapshots.time(), period.start()) > 0)
                .isPresent();
        boolean watched = snapshots
                .catalog()
                .find(ReservedCollections.TRANSACTIONS)
                .filter(records -> records.ident() == watchedIdent)
                .isPresent();
        if (watches.isEmpty() || !settled || !watched) {
            return _ -> false;
        }
        return id -> watches.stream().noneMatch(watch -> watch.hasChanged(id.number()));
    }

    private Optional<Period> periodOf(UUID migration) {
        return periods.reversed().stream()
                .filter(period -> period.migration().equals(migration))
                .findFirst();
    }

    /** Stops tracking if no migration has begun since the previous call. */
    synchronized void clearIfUnused() {
        if (!used) {
            clear();
        }
        used = false;
    }

    private void clear() {
        closeWatch();
        periods.clear();
    }

    private void closeWatch() {
        if (!periods.isEmpty()) {
            periods.getLast().watch().close();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        clear();
    }
}
