package io.ostraka.node.apply;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** The earliest time at which a collection can be read after a purge of orphans. It limits members with a longer history than the primary that purged. */
@NullMarked
final class PurgeHorizon {
    private PurgeHorizon() {}

    static void raise(Batch batch, StoreSnapshot store, int collection, long time) {
        byte[] key = MetaRows.purgeHorizonKey(collection);
        byte[] stored = batch.get(store, Family.META, key);
        if (stored == null || Long.compareUnsigned(Keys.getLong(stored, 0), time) < 0) {
            batch.put(
                    Family.META,
                    key,
                    ByteBuffer.allocate(Long.BYTES).putLong(time).array());
        }
    }

    /** Throws SnapshotTooOld if a snapshot may lack documents that the shard owned at an earlier time. */
    static void check(StoreSnapshot store, CollectionEntry collection, long time) {
        byte[] stored = store.get(Family.META, MetaRows.purgeHorizonKey(collection.ident()));
        if (stored != null && Long.compareUnsigned(time, Keys.getLong(stored, 0)) < 0) {
            throw ErrorCode.SNAPSHOT_TOO_OLD.because(
                    "Cannot read '%s' at timestamp (%d, %d): migrated documents have since been deleted. Start a new snapshot, or keep a longer history on all members with the cluster parameter snapshotHistory.",
                    collection.namespace(), time >>> 32, time & 0xFFFFFFFFL);
        }
    }
}
