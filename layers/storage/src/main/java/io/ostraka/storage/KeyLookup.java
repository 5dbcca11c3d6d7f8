package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.util.Arrays;

/**
 * The records an index has under one KeyString, and then under another. It looks at no other key: beside one there may be
 * thousands that were deleted a moment ago, and RocksDB would pass them all. One thread; the caller closes it.
 */
public final class KeyLookup implements AutoCloseable {
    private final IndexStore store;
    private final Rows rows;
    private byte[] wanted;

    KeyLookup(IndexStore store, StoreSnapshot snapshot) {
        this.store = store;
        this.rows = store.ranges(snapshot);
    }

    /** Moves to the first record of a KeyString; false if it has none. */
    public boolean first(byte[] keyString) {
        wanted = keyString;
        byte[] prefix = store.prefix(keyString);
        return isEqual(rows.seekRange(prefix, Keys.after(prefix), false));
    }

    /** Moves to the next record of the same one. */
    public boolean next() {
        return isEqual(rows.next());
    }

    private boolean isEqual(boolean on) {
        return on && Arrays.equals(IndexStore.keyString(rows.key()), wanted);
    }

    public RecordId record() {
        return IndexStore.recordId(rows.key());
    }

    @Override
    public void close() {
        rows.close();
    }

    /** Whether the index has no entry from one KeyString to another, inclusive. */
    public boolean isEmpty(byte[] first, byte[] last) {
        byte[] end = Keys.after(store.from(last));
        return !rows.seekRange(store.from(first), end, false) || Arrays.compareUnsigned(rows.key(), end) >= 0;
    }
}
