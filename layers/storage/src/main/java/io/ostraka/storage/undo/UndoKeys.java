package io.ostraka.storage.undo;

import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.Layer;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the keys of a range that have an undo record in any of several buckets. Not thread-safe. */
@NullMarked
final class UndoKeys implements Layer.KeyCursor {
    /** The records of one key that a scan steps over before it seeks past the rest. */
    private static final int MAX_STEPS = 8;

    private final Family family;
    private final List<Bucket> buckets;

    UndoKeys(StoreSnapshot snapshot, List<Long> buckets, Family family, byte[] from, byte[] to) {
        this.family = family;
        this.buckets = buckets.stream()
                .map(id -> new Bucket(
                        id,
                        snapshot.rows(
                                Family.UNDO, UndoRecords.start(id, family, from), UndoRecords.start(id, family, to))))
                .toList();
    }

    @Override
    public byte @Nullable [] nearest(byte[] key, boolean inclusive, boolean backwards) {
        byte[] nearest = null;
        for (Bucket bucket : buckets) {
            byte[] found = bucket.nearest(key, inclusive, backwards);
            if (found != null && (nearest == null || Keys.precedes(found, nearest, backwards))) {
                nearest = found;
            }
        }
        return nearest;
    }

    @Override
    public void close() {
        buckets.forEach(bucket -> bucket.rows.close());
    }

    /** Remembers its last seek, so that a scan over unchanged keys needs no further one. */
    private final class Bucket {
        private final long id;
        private final Rows rows;
        private byte @Nullable [] sought;
        private boolean soughtBackwards;
        private byte @Nullable [] found;

        Bucket(long id, Rows rows) {
            this.id = id;
            this.rows = rows;
        }

        byte @Nullable [] nearest(byte[] key, boolean inclusive, boolean backwards) {
            boolean known = sought != null
                    && soughtBackwards == backwards
                    && Keys.precedes(sought, key, backwards)
                    && (found == null || Keys.precedes(key, found, backwards));
            if (!known) {
                boolean onKey = !soughtBackwards && Arrays.equals(found, key);
                sought = key;
                soughtBackwards = backwards;
                found = backwards ? before(key, inclusive) : after(key, inclusive, onKey);
            }
            return found;
        }

        private byte @Nullable [] after(byte[] key, boolean inclusive, boolean onKey) {
            byte[] next = onKey ? key : current(rows.seek(UndoRecords.start(id, family, key)));
            if (next == null || Arrays.compareUnsigned(next, key) >= (inclusive ? 0 : 1)) {
                return next;
            }
            for (int step = 0; step < MAX_STEPS; step++) {
                byte[] following = current(rows.next());
                if (!Arrays.equals(following, next)) {
                    return following;
                }
            }
            return current(rows.seek(UndoRecords.key(id, family, next, -1)));
        }

        private byte @Nullable [] before(byte[] key, boolean inclusive) {
            byte[] bound = UndoRecords.start(id, family, key);
            byte[] next = current(rows.seek(bound));
            return next != null && Arrays.compareUnsigned(next, key) < (inclusive ? 1 : 0)
                    ? next
                    : current(rows.seekBack(bound));
        }

        private byte @Nullable [] current(boolean valid) {
            return valid ? UndoRecords.versionedKey(rows.key()) : null;
        }
    }
}
