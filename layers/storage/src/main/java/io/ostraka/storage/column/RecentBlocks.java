package io.ostraka.storage.column;

import io.ostraka.core.bson.Bytes;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the blocks of recent point reads open, so that fetching neighboring records decodes a block once. An entry serves only
 * a reader that has read the same bytes, so stores can share it and nothing is invalidated. Thread-safe.
 */
@NullMarked
public final class RecentBlocks {
    private final Map<Integer, Block> byChecksum = new LinkedHashMap<>(16, 0.75f, true);
    private final long capacity;
    private long bytes;

    public RecentBlocks(long capacity) {
        this.capacity = capacity;
    }

    /** Returns an equal block, whose columns may be decoded already. */
    public synchronized Block share(Block block) {
        int checksum = Bytes.getInt(block.encoded(), block.encoded().length - Integer.BYTES);
        Block known = byChecksum.putIfAbsent(checksum, block);
        if (known != null) {
            return Arrays.equals(known.encoded(), block.encoded()) && Arrays.equals(known.lastKey(), block.lastKey())
                    ? known
                    : block;
        }
        bytes += block.heapBytes();
        for (Iterator<Block> oldest = byChecksum.values().iterator(); bytes > capacity; oldest.remove()) {
            bytes -= oldest.next().heapBytes();
        }
        return block;
    }
}
