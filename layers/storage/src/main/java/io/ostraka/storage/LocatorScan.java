package io.ostraka.storage;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Scans a collection that is stored in key order by record number, which is the order of the record cache. Cached records need
 * no call into RocksDB. The others are found through their locators, and then cached. Not thread-safe.
 */
@NullMarked
public final class LocatorScan implements AutoCloseable {
    /** Gaps of up to this many record numbers are cached; a seek crosses longer ones faster. */
    private static final int SHORT_GAP = 32;

    /** After this many misses the collection is probably not cached, and one sequential pass costs less than point reads. */
    private static final int COLD_MISSES = 256;

    /** The records that this pass caches for each further miss. */
    private static final int FILLED_PER_MISS = 32;

    private final StoreSnapshot snapshot;
    private final RecordStore store;
    private final Rows locators;
    private @Nullable Rows filling;
    private boolean fillingHasRow;
    private boolean fills = true;
    private long misses;
    private long position;
    private boolean ended;

    /** Starts after a record number, which need not exist. The snapshot must have no layers, because locators have no history. */
    public LocatorScan(StoreSnapshot snapshot, RecordStore store, long after) {
        position = after;
        this.snapshot = snapshot;
        this.store = store;
        locators = snapshot.rows(Family.INDEX, store.start(), store.end());
    }

    /** Reads no other records than it returns. For a scan of a small part of the collection. */
    public LocatorScan withoutFilling() {
        fills = false;
        return this;
    }

    /** Whether a collection of this size can stay in the record cache beside others. */
    public static boolean fitsCache(StoreSnapshot snapshot, long documents, long bytes) {
        return bytes + documents * RecordRing.HEADER <= snapshot.cache().capacity() / 2;
    }

    /** Returns the next document, or null at the end. */
    public byte @Nullable [] next() {
        if (ended) {
            return null;
        }
        snapshot.checkOpen();
        for (int gap = 0; gap <= SHORT_GAP; gap++) {
            byte[] value = snapshot.cache().get(store.ident(), position + 1, snapshot.sequence());
            if (value == null) {
                break;
            }
            position++;
            if (CheckedMode.ENABLED) {
                checkCached(value);
            }
            if (!RecordRing.isAbsent(value)) {
                return value;
            }
        }
        return nextStored();
    }

    private void checkCached(byte[] value) {
        if (CheckedMode.samples(position + snapshot.sequence())) {
            byte[] orderKey = snapshot.stored(Family.INDEX, store.key(RecordId.of(position)));
            snapshot.checkCached(
                    store.key(orderKey == null ? RecordId.of(position) : RecordId.of(orderKey, position)), value);
        }
    }

    private byte @Nullable [] nextStored() {
        ended = !locators.seek(store.key(RecordId.of(position + 1)));
        if (ended) {
            return null;
        }
        long found = RecordId.numberAtEnd(locators.key());
        for (long missing = position + 1; missing < found && found - position <= SHORT_GAP; missing++) {
            snapshot.cache().fill(store.ident(), missing, snapshot.sequence(), null);
        }
        if (fills && found == position + 1 && ++misses > COLD_MISSES) {
            fillCache();
        }
        position = found;
        return Objects.requireNonNull(
                store.get(snapshot, RecordId.of(locators.value(), found)), "a locator has its record");
    }

    private void fillCache() {
        if (filling == null) {
            filling = store.sequentialRows(snapshot);
            fillingHasRow = filling.first();
        }
        for (int i = 0; i < FILLED_PER_MISS && fillingHasRow; i++) {
            snapshot.cache()
                    .fill(store.ident(), RecordId.numberAtEnd(filling.key()), snapshot.sequence(), filling.value());
            fillingHasRow = filling.next();
        }
    }

    /** Returns the number of the last document. */
    public long number() {
        return position;
    }

    @Override
    public void close() {
        ended = true;
        locators.close();
        if (filling != null) {
            filling.close();
        }
    }
}
