package io.ostraka.storage;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.storage.column.Block;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads single keys of sealed collections and indexes from one snapshot. Bulk writes read the rows of a block in order, so it
 * continues from the previous read where it can. Thread-safe.
 */
@NullMarked
final class SealedReader {
    /** One seek looks for loose rows this far ahead. It can cross a tombstone for each. */
    private static final int LOOKAHEAD_ROWS = 64;

    /** The row after the last one read. No loose row overrides the rows from there to {@code clearEnd}, exclusive. */
    private record Position(WeakReference<Block> block, int row, int clearEnd) {}

    private final StoreSnapshot snapshot;
    private volatile @Nullable Position next;

    SealedReader(StoreSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    byte @Nullable [] get(Family family, byte[] key) {
        Position at = next;
        Block block = at == null ? null : at.block().get();
        if (at != null && block != null && at.row() < block.rows() && Arrays.equals(block.key(at.row()), key)) {
            int clearEnd = at.row() < at.clearEnd() ? at.clearEnd() : findClearEnd(family, block, at.row());
            next = new Position(at.block(), at.row() + 1, clearEnd);
            if (at.row() < clearEnd) {
                byte[] value = block.value(at.row());
                if (CheckedMode.samples(at.row() + snapshot.sequence())) {
                    StoreChecks.checkAnswer(
                            "the open block", key, value, new SealedReader(snapshot).lookUp(family, key));
                }
                return value;
            }
        }
        return lookUp(family, key);
    }

    private byte @Nullable [] lookUp(Family family, byte[] key) {
        byte[] loose = snapshot.physical(family, key);
        if (loose != null) {
            return SealedIdents.isDeletionMarker(loose) ? null : loose;
        }
        return find(key);
    }

    private int findClearEnd(Family family, Block block, int row) {
        int end = Math.min(block.rows(), row + LOOKAHEAD_ROWS);
        try (Rows loose = snapshot.physicalRanges(family, Keys.getInt(block.firstKey(), 0))) {
            return loose.seekRange(block.key(row), Keys.after(block.key(end - 1)), false)
                    ? Math.min(end, block.rank(loose.key(), false))
                    : end;
        }
    }

    private byte @Nullable [] find(byte[] key) {
        try (StoredBlocks blocks = new StoredBlocks(snapshot, Keys.getInt(key, 0), true)) {
            Block block = blocks.ceiling(key);
            if (block == null) {
                return null;
            }
            int row = block.rank(key, false);
            if (!Arrays.equals(block.key(row), key)) {
                return null;
            }
            next = new Position(new WeakReference<>(block), row + 1, 0);
            return block.value(row);
        }
    }
}
