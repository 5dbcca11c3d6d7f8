package io.ostraka.storage;

import io.ostraka.core.key.RecordId;

/** Gives the simulation's mutants access to the record cache. */
public final class CacheMutation {
    private CacheMutation() {}

    /** Reads a record, and caches a miss under its number although another order key can have that number. */
    public static void readAndCacheMiss(StoreSnapshot snapshot, int ident, RecordId id) {
        if (!snapshot.isSealed(ident)
                && snapshot.cachedRecord(ident, id.number()) == null
                && snapshot.stored(Family.RECORDS, new RecordStore(ident).key(id)) == null) {
            snapshot.cache().fill(ident, id.number(), snapshot.sequence(), null);
        }
    }
}
