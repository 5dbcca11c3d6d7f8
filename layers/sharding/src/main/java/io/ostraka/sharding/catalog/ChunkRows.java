package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.KeyRange;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The rows of a collection's chunks in order of keys: immutable, and cheap to change, because a changed list shares all blocks of
 * rows but those that differ, as {@link io.ostraka.core.placement.RoutingTable} does.
 */
final class ChunkRows extends AbstractList<ChunkRow> {
    /** Rows in a block after it was made; one of twice as many is cut. */
    private static final int BLOCK = 1_000;

    private static final Comparator<ChunkRow> BY_KEY = (one, other) ->
            Arrays.compareUnsigned(one.range().min(), other.range().min());

    private record Block(List<ChunkRow> rows, List<ChunkRow> jumbo) {
        static Block of(List<ChunkRow> rows) {
            return new Block(
                    List.copyOf(rows), rows.stream().filter(ChunkRow::jumbo).toList());
        }
    }

    private final List<Block> blocks;
    /** How many rows lie before each block, and in all. */
    private final int[] before;

    private ChunkRows(List<Block> blocks) {
        this.blocks = blocks;
        before = new int[blocks.size() + 1];
        for (int i = 0; i < blocks.size(); i++) {
            before[i + 1] = before[i] + blocks.get(i).rows.size();
        }
    }

    /** @param rows in any order */
    static ChunkRows of(Collection<ChunkRow> rows) {
        List<ChunkRow> sorted = new ArrayList<>(rows);
        sorted.sort(BY_KEY);
        return new ChunkRows(cut(sorted));
    }

    private static List<Block> cut(List<ChunkRow> sorted) {
        int each = sorted.size() > 2 * BLOCK ? BLOCK : sorted.size();
        List<Block> blocks = new ArrayList<>();
        for (int from = 0; from < sorted.size(); from += each) {
            blocks.add(Block.of(sorted.subList(from, Math.min(sorted.size(), from + each))));
        }
        return blocks;
    }

    @Override
    public ChunkRow get(int index) {
        int found = Arrays.binarySearch(before, index);
        int block = found >= 0 ? found : -found - 2;
        return blocks.get(block).rows.get(index - before[block]);
    }

    @Override
    public int size() {
        return before[blocks.size()];
    }

    /** Avoids the binary search that {@link #get} needs for each row. */
    @Override
    public Stream<ChunkRow> stream() {
        return blocks.stream().flatMap(block -> block.rows.stream());
    }

    List<ChunkRow> jumbo() {
        return blocks.stream().flatMap(block -> block.jumbo.stream()).toList();
    }

    /** The place of the chunk that holds a key. */
    int indexOf(byte[] key) {
        int low = 0;
        int high = size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(get(middle).range().min(), key) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Math.max(0, high);
    }

    /** The rows of the chunks that hold any key of a range, in order. */
    List<ChunkRow> in(KeyRange range) {
        List<ChunkRow> rows = new ArrayList<>();
        for (int i = indexOf(range.min());
                i < size() && Arrays.compareUnsigned(get(i).range().min(), range.max()) < 0;
                i++) {
            rows.add(get(i));
        }
        return rows;
    }

    /** This with some rows gone and others in their place, which together cover the same keys. */
    ChunkRows with(Collection<ChunkRow> gone, Collection<ChunkRow> come) {
        Map<Integer, List<ChunkRow>> changed = new HashMap<>();
        for (ChunkRow row : gone) {
            List<ChunkRow> rows = block(changed, row);
            int at = Collections.binarySearch(rows, row, BY_KEY);
            if (at >= 0) {
                ChunkRow unused = rows.remove(at);
            }
        }
        for (ChunkRow row : come) {
            List<ChunkRow> rows = block(changed, row);
            int at = Collections.binarySearch(rows, row, BY_KEY);
            rows.add(at < 0 ? -at - 1 : at, row);
        }
        List<Block> now = new ArrayList<>(blocks.size() + 1);
        for (int i = 0; i < blocks.size(); i++) {
            List<ChunkRow> rows = changed.get(i);
            if (rows == null) {
                now.add(blocks.get(i));
            } else {
                now.addAll(cut(rows));
            }
        }
        return new ChunkRows(now);
    }

    /** The block a row belongs to, to be changed. */
    private List<ChunkRow> block(Map<Integer, List<ChunkRow>> changed, ChunkRow row) {
        return changed.computeIfAbsent(blockOf(row), at -> new ArrayList<>(blocks.get(at).rows));
    }

    private int blockOf(ChunkRow row) {
        int found = Arrays.binarySearch(before, indexOf(row.range().min()));
        return found >= 0 ? found : -found - 2;
    }
}
