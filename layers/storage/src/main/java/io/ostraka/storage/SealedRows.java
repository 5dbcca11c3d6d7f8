package io.ostraka.storage;

import io.ostraka.storage.column.Block;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Merges the blocks of a collection or index with its loose rows, which take precedence. Not thread-safe. */
@NullMarked
final class SealedRows implements Rows {
    private final Rows loose;
    private final StoredBlocks blocks;
    private final byte[] end;
    private byte[] low;
    private byte[] high;
    private boolean backwards;

    private byte @Nullable [] looseKey;
    /** No loose row lies between this key and {@link #looseKey}, so a seek there need not cross RocksDB's tombstones again. */
    private byte @Nullable [] looseGap;

    private int row;
    private byte[] key;
    /** Null if the current row is sealed. */
    private byte @Nullable [] looseValue;

    SealedRows(StoreSnapshot snapshot, Rows loose, byte[] from, byte[] to, boolean shared) {
        this.loose = loose;
        int ident = Keys.getInt(from, 0);
        blocks = new StoredBlocks(snapshot, ident, shared);
        end = StoredBlocks.start(ident);
        low = from;
        high = min(to, end);
        key = from;
    }

    private static byte[] min(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) <= 0 ? one : other;
    }

    @Override
    public boolean first() {
        return seek(low);
    }

    @Override
    public boolean last() {
        return seekBack(high);
    }

    @Override
    public boolean seek(byte[] target) {
        return position(Keys.precedes(target, low, false) ? low : min(target, high), false);
    }

    @Override
    public boolean seekBack(byte[] target) {
        return !Keys.precedes(target, low, false) && position(min(target, high), true);
    }

    @Override
    public boolean seekRange(byte[] from, byte[] to, boolean back) {
        low = min(from, end);
        high = min(to, end);
        backwards = back;
        moved(loose.seekRange(low, high, back));
        looseGap = back ? high : low;
        return position(looseGap, back);
    }

    /** Returns the nearest key of a loose row or of a block's last row. A seek must follow. */
    byte @Nullable [] peek(byte[] target, boolean back) {
        positionLoose(target, back);
        byte[] sealed = blocks.peek(target, back);
        return sealed == null || (looseKey != null && Keys.precedes(looseKey, sealed, back)) ? looseKey : sealed;
    }

    private void positionLoose(byte[] target, boolean back) {
        if (back != backwards
                || looseGap == null
                || Keys.precedes(target, looseGap, back)
                || (looseKey != null && Keys.precedes(looseKey, target, back))) {
            moved(back ? loose.seekBack(target) : loose.seek(target));
            looseGap = target;
        }
        backwards = back;
    }

    private boolean position(byte[] target, boolean back) {
        positionLoose(target, back);
        Block block = back ? blocks.floor(target) : blocks.ceiling(target);
        row = block == null ? 0 : block.rank(target, back) - (back ? 1 : 0);
        return settle();
    }

    private void moved(boolean found) {
        looseKey = found ? loose.key() : null;
        looseGap = looseKey;
    }

    @Override
    public boolean next() {
        return (!backwards || position(key, false)) && advance(1);
    }

    @Override
    public boolean previous() {
        return (backwards || position(key, true)) && advance(1);
    }

    /** Moves past at most {@link #runLength} rows. */
    boolean advance(int rows) {
        pass(rows);
        return settle();
    }

    private void pass(int rows) {
        if (looseValue == null) {
            passSealed(rows);
        } else {
            moved(backwards ? loose.previous() : loose.next());
        }
    }

    private void passSealed(int rows) {
        row += backwards ? -rows : rows;
        Block block = blocks.current();
        if (block != null && (row < 0 || row >= block.rows())) {
            block = blocks.step(backwards);
            row = backwards && block != null ? block.rows() - 1 : 0;
        }
    }

    /** Moves to the nearer of both cursors' rows, skipping deleted ones. */
    private boolean settle() {
        for (long hidden = 0; ; SnapshotRows.checkLongMove(++hidden)) {
            looseValue = null;
            Block block = blocks.current();
            byte[] sealedKey = block == null ? null : block.key(row);
            boolean sealed = looseKey == null || (sealedKey != null && Keys.precedes(sealedKey, looseKey, backwards));
            byte[] nearest = sealed ? sealedKey : looseKey;
            if (nearest == null) {
                return false;
            }
            boolean above = Arrays.compareUnsigned(nearest, high) >= 0;
            if (backwards ? Arrays.compareUnsigned(nearest, low) < 0 : above) {
                return false;
            }
            key = nearest;
            if (!sealed) {
                looseValue = loose.value();
                if (Arrays.equals(sealedKey, key)) {
                    passSealed(1);
                }
            }
            if (!above && (looseValue == null || !SealedIdents.isDeletionMarker(looseValue))) {
                return true;
            }
            pass(1);
        }
    }

    /** Returns the current row's block, or null if it is loose. */
    @Nullable
    Block block() {
        return looseValue == null ? blocks.current() : null;
    }

    int row() {
        return row;
    }

    /** Counts the rows from the current one that are adjacent in its block and precede a bound. */
    int runLength(byte[] bound) {
        Block current = block();
        if (current == null) {
            return 1;
        }
        int rank = current.rank(
                looseKey != null && Keys.precedes(looseKey, bound, backwards) ? looseKey : bound, backwards);
        return backwards ? row + 1 - rank : rank - row;
    }

    @Override
    public boolean endsExactly() {
        return true;
    }

    @Override
    public long skip(long count) {
        if (backwards && !position(key, false)) {
            return 0;
        }
        for (long skipped = 0; skipped < count; ) {
            int step = (int) Math.min(count - skipped, runLength(high));
            skipped += step;
            if (!advance(step)) {
                return skipped - 1;
            }
        }
        return count;
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return looseValue != null
                ? looseValue
                : Objects.requireNonNull(blocks.current()).value(row);
    }

    @Override
    public byte[] shortValue() {
        return value();
    }

    @Override
    public void close() {
        loose.close();
        blocks.close();
    }
}
