package io.ostraka.storage;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Scans a collection forwards. Consecutive numbers come from the record cache where possible. Not thread-safe. */
@NullMarked
public final class RecordScan implements AutoCloseable {
    /** Gaps of up to this many record numbers are cached; a seek crosses longer ones faster. */
    private static final int SHORT_GAP = 32;
    /** The iterator catches up over this many cached records by stepping instead of seeking. */
    private static final int SHORT_LAG = 6;

    /** After this many cache misses with few hits between them, the scan reads ahead and probes the cache less often. */
    private static final int LONG_MISS = 256;

    private static final int PROBE_INTERVAL = 32;

    private final StoreSnapshot snapshot;
    private final RecordStore store;
    private Rows rows;
    private boolean sequential;
    private long misses;
    private final boolean cached;
    /** A scan of more than the cache holds would evict its own beginning, and the next scan would find nothing. */
    private long fillBudget;

    private RecordId position;

    /** The record that the iterator is on, unless it must seek. */
    private @Nullable RecordId iteratorAt;

    private boolean ended;

    /** Starts after a record, which need not exist, or at {@link RecordId#START}. */
    public RecordScan(StoreSnapshot snapshot, RecordStore store, RecordId after) {
        this.snapshot = snapshot;
        this.store = store;
        position = after;
        rows = store.rows(snapshot);
        cached = !snapshot.isLayered(store.ident()) && !snapshot.isSealed(store.ident());
        fillBudget = cached ? snapshot.cache().capacity() / 16 * 15 : 0;
    }

    /** Stops adding documents to the cache. For a scan that will not be repeated. */
    public RecordScan withoutCaching() {
        fillBudget = 0;
        return this;
    }

    /** Returns the next document, or null at the end. */
    public byte @Nullable [] next() {
        if (ended) {
            return null;
        }
        snapshot.checkOpen();
        boolean probe = cached
                && iteratorAt != null
                && !position.hasOrderKey()
                && (misses < LONG_MISS || misses % PROBE_INTERVAL == 0);
        for (int gap = 0; probe && gap <= SHORT_GAP; gap++) {
            byte[] value = snapshot.cache().get(store.ident(), position.number() + 1, snapshot.sequence());
            if (value == null) {
                break;
            }
            position = RecordId.of(position.number() + 1);
            if (CheckedMode.ENABLED) {
                snapshot.checkCached(store.key(position), value);
            }
            if (!RecordRing.isAbsent(value)) {
                fillBudget -= value.length + RecordRing.HEADER;
                misses = Math.max(0, Math.min(misses, LONG_MISS) - PROBE_INTERVAL);

                return value;
            }
        }
        // A scan in key order is repeated from the block cache, and may fill part of it.
        boolean fillsBlocks =
                position.hasOrderKey() && fillBudget > snapshot.cache().capacity() / 2;
        if (++misses >= LONG_MISS && !sequential && !fillsBlocks) {
            sequential = true;
            rows.close();
            rows = snapshot.sequentialRows(Family.RECORDS, Keys.ofInt(store.ident()), Keys.ofInt(store.ident() + 1));
            iteratorAt = null;
        }
        return nextStored();
    }

    private byte @Nullable [] nextStored() {
        while (iteratorAt == null || iteratorAt.compareTo(position) <= 0) {
            boolean near = iteratorAt != null && position.number() - iteratorAt.number() <= SHORT_LAG;
            ended = !(near ? rows.next() : rows.seek(store.key(position)));
            if (ended) {
                return null;
            }
            iteratorAt = RecordStore.recordId(rows.key());
        }
        return accept(iteratorAt, rows.value());
    }

    /** Moves to a stored record and caches it. */
    private byte[] accept(RecordId id, byte[] value) {
        fillBudget -= value.length + RecordRing.HEADER;
        if (fillBudget > 0 && !id.hasOrderKey()) {
            long previous = position.number();
            long found = id.number();
            for (long missing = previous + 1; missing < found && found - previous <= SHORT_GAP; missing++) {
                snapshot.cache().fill(store.ident(), missing, snapshot.sequence(), null);
            }
            snapshot.cache().fill(store.ident(), found, snapshot.sequence(), value);
        }
        position = id;
        return value;
    }

    /** Returns the ID of the last document. */
    public RecordId id() {
        return position;
    }

    @Override
    public void close() {
        ended = true;

        rows.close();
    }
}
