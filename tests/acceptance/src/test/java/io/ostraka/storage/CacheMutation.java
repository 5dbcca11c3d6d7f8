package io.ostraka.storage;

import io.ostraka.core.key.RecordId;

/** Gives the simulation's mutants access to the record cache. */
public final class CacheMutation {
    private CacheMutation() {}

    /** Reads a record, and caches a miss under its number although another order key can have that number. */
    public static void readAndCacheMiss(ReadView view, int ident, RecordId id) {
        if (!view.isSealed(ident)
                && view.cachedRecord(ident, id.number()) == null
                && view.stored(Family.RECORDS, new RecordStore(ident).key(id)) == null) {
            view.cache().fill(ident, id.number(), view.sequence(), null);
        }
    }
}
