package io.ostraka.storage;

import io.ostraka.core.memory.HeapShare;
import io.ostraka.storage.column.Block;
import io.ostraka.storage.column.RecentBlocks;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Finds the blocks of a collection or index. They do not overlap, and are stored under their last keys. Not thread-safe. */
@NullMarked
final class StoredBlocks implements AutoCloseable {
    private static final RecentBlocks RECENT = new RecentBlocks(HeapShare.TIME_SERIES_BLOCKS.bytes());

    private final StoreSnapshot snapshot;
    private final int ident;
    private final Rows rows;
    private final boolean shared;
    /** Weak, because a decoded block can take megabytes, and any number of cursors can be open. */
    private @Nullable WeakReference<Block> opened;
    /** No block ends between this key and the current block, or after this key if there is no current block. */
    private byte @Nullable [] gapStart;

    private byte[] lastKey = {};

    /** Opens a cursor. A long scan should not be {@code shared}, because it would displace the blocks of point reads. */
    StoredBlocks(StoreSnapshot snapshot, int ident, boolean shared) {
        this.snapshot = snapshot;
        this.ident = ident;
        this.shared = shared;
        rows = snapshot.physicalRanges(Family.INDEX, ident);
    }

    /** Returns a bound after an ident's loose keys and before its blocks. No KeyString starts with 0xFF. */
    static byte[] start(int ident) {
        return storedKey(Keys.ofInt(ident));
    }

    static byte[] storedKey(byte[] lastKey) {
        return ByteBuffer.allocate(lastKey.length + 1)
                .put(lastKey, 0, Integer.BYTES)
                .put((byte) -1)
                .put(lastKey, Integer.BYTES, lastKey.length - Integer.BYTES)
                .array();
    }

    /** Moves to the first block that ends at or after a key. */
    @Nullable
    Block ceiling(byte[] key) {
        if (gapStart == null
                || Arrays.compareUnsigned(key, gapStart) < 0
                || (opened != null && Arrays.compareUnsigned(key, lastKey) > 0)) {
            load(rows.seekRange(storedKey(key), Keys.ofInt(ident + 1), false));
            gapStart = gapStart != null && Arrays.compareUnsigned(gapStart, key) < 0 ? gapStart : key;
        }
        return current();
    }

    /** Moves to the last block that starts at or before a key. */
    @Nullable
    Block floor(byte[] key) {
        Block next = ceiling(key);
        return next != null && Arrays.compareUnsigned(next.firstKey(), key) <= 0 ? next : step(true);
    }

    /** Moves to an adjacent block. After the last block, it can only move backwards. */
    @Nullable
    Block step(boolean backwards) {
        if (opened == null) {
            load(rows.last());
        } else {
            load(backwards ? rows.previous() : rows.next());
        }
        return current();
    }

    /** Returns the block at the cursor, and reads it again if it was garbage collected. */
    @Nullable
    Block current() {
        if (opened == null) {
            return null;
        }
        Block block = opened.get();
        return block != null ? block : open();
    }

    private void load(boolean found) {
        opened = null;
        gapStart = found && rows.key()[Integer.BYTES] == -1 ? open().firstKey() : null;
    }

    /** Returns the nearest last key of a block of records, and leaves the cursor without a position. */
    byte @Nullable [] peek(byte[] key, boolean backwards) {
        load(false);
        boolean found = backwards ? rows.seekBack(storedKey(key)) : rows.seek(storedKey(key));
        return found ? readLastKey() : null;
    }

    private byte[] readLastKey() {
        byte[] key = Arrays.copyOfRange(rows.key(), 1, rows.key().length);
        Keys.putInt(key, 0, ident);
        return key;
    }

    private Block open() {
        lastKey = readLastKey();
        try {
            Block block = Block.open(lastKey, rows.value());
            block = shared ? RECENT.share(block) : block;
            opened = new WeakReference<>(block);
            return block;
        } catch (IllegalArgumentException e) {
            throw snapshot.scanFailed(new RocksDBException(
                    e.getMessage(), new Status(Status.Code.Corruption, Status.SubCode.None, e.getMessage())));
        }
    }

    @Override
    public void close() {
        rows.close();
    }
}
