package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Scans a collection forwards, from the record cache where possible. Not thread-safe. */
@NullMarked
public final class RecordScan implements AutoCloseable {
    /** Gaps of up to this many record numbers are cached; a seek crosses longer ones faster. */
    private static final int SHORT_GAP = 32;
    /** The iterator catches up over this many cached records by stepping instead of seeking. */
    private static final int SHORT_LAG = 6;

    /** After this many cache misses with few hits between them, the scan reads ahead and probes the cache less often. */
    private static final int LONG_MISS = 256;

    private static final int PROBE_INTERVAL = 32;

    private final ReadView view;
    private final RecordStore store;
    private Rows rows;
    private boolean sequential;
    private long misses;
    private final boolean cached;
    /** A scan of more than the cache holds would evict its own beginning, and the next scan would find nothing. */
    private long fillBudget;

    private long number;
    private long iteratorAt;
    private boolean ended;

    /** Starts after a record number; 0 is before all records. */
    public RecordScan(ReadView view, RecordStore store, long after) {
        this.view = view;
        this.store = store;
        number = after;
        rows = store.rows(view);
        cached = !view.isLayered(store.ident());
        fillBudget = cached ? view.cache().capacity() / 16 * 15 : 0;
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
        view.checkOpen();
        boolean probe = cached && iteratorAt > 0 && (misses < LONG_MISS || misses % PROBE_INTERVAL == 0);
        for (int gap = 0; probe && gap <= SHORT_GAP; gap++) {
            byte[] value = view.cache().get(store.ident(), number + 1, view.sequence());
            if (value == null) {
                break;
            }
            number++;
            if (!RecordRing.isAbsent(value)) {
                fillBudget -= value.length + RecordRing.HEADER;
                misses = Math.max(0, Math.min(misses, LONG_MISS) - PROBE_INTERVAL);

                return value;
            }
        }
        if (++misses == LONG_MISS && !sequential) {
            sequential = true;
            rows.close();
            rows = view.sequentialRows(Family.RECORDS, Keys.ofInt(store.ident()), Keys.ofInt(store.ident() + 1));
            iteratorAt = 0;
        }
        return nextStored();
    }

    private byte @Nullable [] nextStored() {
        while (iteratorAt <= number) {
            boolean near = iteratorAt > 0 && number - iteratorAt <= SHORT_LAG;
            ended = !(near ? rows.next() : rows.seek(store.key(RecordId.of(number + 1))));
            if (ended) {
                return null;
            }
            iteratorAt = Keys.getLong(rows.key(), Integer.BYTES);
        }
        return accept(iteratorAt, rows.value());
    }

    /** Moves to a stored record and caches it. */
    private byte[] accept(long found, byte[] value) {
        fillBudget -= value.length + RecordRing.HEADER;
        if (fillBudget > 0) {
            for (long missing = number + 1; missing < found && found - number <= SHORT_GAP; missing++) {
                view.cache().fill(store.ident(), missing, view.sequence(), null);
            }
            view.cache().fill(store.ident(), found, view.sequence(), value);
        }
        number = found;
        return value;
    }

    /** Returns the ID of the last document. */
    public RecordId id() {
        return RecordId.of(number);
    }

    @Override
    public void close() {
        ended = true;

        rows.close();
    }
}
