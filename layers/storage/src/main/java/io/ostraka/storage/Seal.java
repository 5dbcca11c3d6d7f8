package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import io.ostraka.storage.column.Block;
import io.ostraka.storage.column.RecordBlock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Moves loose rows of a collection or index into blocks, without changing what readers see. The first seal of an ident has no
 * segments: it makes later deletions leave markers. See decision 80.
 */
@NullMarked
public record Seal(IndexStore store, List<Segment> segments) {
    /**
     * Replaces adjacent blocks. No other block overlaps the loose keys {@code from} to {@code to}, inclusive.
     *
     * @param removed the last keys of the old blocks
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Segment(byte[] from, byte[] to, List<byte[]> removed, List<Block> added) {}

    /**
     * Plans the removal of the blocks that hold only the given records. It must follow their deletions in one proposal, and
     * no other seal of the collection may be applied meanwhile.
     */
    public static Seal dropping(StoreSnapshot view, int ident, NavigableSet<RecordId> deleted) {
        RecordStore records = new RecordStore(ident);
        List<Segment> segments = new ArrayList<>();
        try (StoredBlocks blocks = new StoredBlocks(view, ident, true)) {
            for (RecordId id : deleted) {
                byte[] key = records.key(id);
                if (blocks.ceiling(key) instanceof RecordBlock block
                        && Arrays.equals(block.firstKey(), key)
                        && IntStream.range(0, block.rows()).mapToObj(block::id).allMatch(deleted::contains)) {
                    segments.add(new Segment(key, block.lastKey(), List.of(block.lastKey()), List.of()));
                }
            }
        }
        return new Seal(new IndexStore(ident, Family.RECORDS), segments);
    }

    /** Returns about the size in the log. */
    public int bytes() {
        int bytes = 16;
        for (Segment segment : segments) {
            bytes += (segment.to().length + 8)
                    * (2 + segment.removed().size() + segment.added().size());
            bytes += segment.added().stream()
                    .mapToInt(block -> block.encoded().length)
                    .sum();
        }
        return bytes;
    }

    /**
     * Writes the blocks, and removes the loose rows that they reproduce exactly. A row that was written after the seal was planned
     * therefore stays. Returns the bytes of the removed rows.
     */
    public long apply(Batch batch, StoreSnapshot snapshot) {
        if (segments.isEmpty()) {
            snapshot.sealedIdents().add(store.ident());
            batch.put(Family.META, SealedIdents.key(store.ident()), new byte[0]);
            return 0;
        }
        Set<StoredKey> written = new HashSet<>();
        batch.writes(store.family()).forEach(write -> written.add(new StoredKey(write.key())));
        long bytes = 0;
        try (Rows loose = snapshot.physicalRanges(store.family(), store.ident())) {
            for (Segment segment : segments) {
                segment.removed().forEach(key -> batch.delete(Family.INDEX, StoredBlocks.storedKey(key)));
                segment.added()
                        .forEach(block ->
                                batch.put(Family.INDEX, StoredBlocks.storedKey(block.lastKey()), block.encoded()));
                bytes += removeLoose(batch, loose, segment, written);
            }
        }
        return bytes;
    }

    private long removeLoose(Batch batch, Rows loose, Segment segment, Set<StoredKey> written) {
        Deque<Block> blocks = new ArrayDeque<>(segment.added());
        byte[] end = Arrays.copyOf(segment.to(), segment.to().length + 1);
        long bytes = 0;
        int next = 0;
        boolean found = loose.seekRange(segment.from(), end, false);
        if (blocks.isEmpty() && !segment.removed().isEmpty()) {
            batch.removeMarkers(store.family(), segment.from(), segment.to(), found);
        }
        for (; found && Keys.precedes(loose.key(), end, false); found = loose.next()) {
            byte[] key = loose.key();
            while (!blocks.isEmpty() && Keys.precedes(blocks.getFirst().lastKey(), key, false)) {
                blocks.removeFirst();
                next = 0;
            }
            byte[] sealed = SealedIdents.deletionMarker();
            if (!blocks.isEmpty()) {
                Block block = blocks.getFirst();
                boolean present = Arrays.equals(block.key(next), key);
                if (!present) {
                    next = block.rank(key, false);
                    present = Arrays.equals(block.key(next), key);
                }
                if (present) {
                    sealed = block.value(next++);
                }
            }
            if (Arrays.equals(sealed, loose.value()) && (written.isEmpty() || !written.contains(new StoredKey(key)))) {
                batch.deleteSealed(store.family(), key);
                bytes += (long) key.length + sealed.length;
            }
        }
        return bytes;
    }
}
