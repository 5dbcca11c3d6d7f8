package io.ostraka.storage;

import io.ostraka.core.column.SeriesKeys;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.column.Block;
import io.ostraka.storage.column.IndexBlock;
import io.ostraka.storage.column.RecordBlock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Plans one {@link Seal} from a snapshot. No other seal of the ident may be applied until this one is. Single-use. */
@NullMarked
public final class SealPlanner {
    private static final int RECORD_ROWS = 1_024;
    private static final int INDEX_ROWS = 8_192;
    private static final int BLOCK_BYTES = 1 << 20;
    /** Fewer rows take less space loose. */
    private static final int MIN_ROWS = 8;
    /** A block joins the new rows after it if it has at most this many times as many, so a row is rewritten only a few times. */
    private static final int MERGE_RATIO = 4;
    /** A block is rewritten once it has a late or updated row for every so many of its own. */
    private static final int RECORD_REWRITE_RATIO = 128;

    private static final int INDEX_REWRITE_RATIO = 32;
    /** Deletions wait longer, because expiry soon deletes the rest of the block. */
    private static final int DELETION_REWRITE_RATIO = 4;
    /** Clients' writes wait while a seal is applied. */
    private static final int STEP_ROWS = 8_192;

    private static final int STEP_BYTES = 2 << 20;

    /**
     * A planned seal.
     *
     * @param next the key at which the next step starts, unless the end was reached
     * @param skipped the number of rows that were examined and stay loose
     */
    public record Step(Seal seal, Optional<byte[]> next, int skipped) {}

    private final IndexStore store;
    private final Rows loose;
    private final StoredBlocks blocks;
    private final boolean records;
    private final boolean thorough;
    private final int maxRows;
    private final List<Seal.Segment> segments = new ArrayList<>();
    /** The blocks up to this key may have been replaced by this step. */
    private byte[] plannedTo;

    private boolean found;
    private int rows;
    private long bytes;
    private int skipped;

    private SealPlanner(IndexStore store, Rows loose, StoredBlocks blocks, boolean thorough) {
        this.thorough = thorough;
        this.store = store;
        this.loose = loose;
        this.blocks = blocks;
        records = store.family() == Family.RECORDS;
        maxRows = records ? RECORD_ROWS : INDEX_ROWS;
        plannedTo = store.start();
    }

    /** Whether a snapshot includes an ident's first seal, which must precede planning. */
    public static boolean isPrepared(StoreSnapshot snapshot, int ident) {
        return snapshot.get(Family.META, SealedIdents.key(ident)) != null;
    }

    /** Plans a bounded step for the loose rows from a key. A {@code thorough} one rewrites a block even for one row. */
    public static Step plan(StoreSnapshot snapshot, IndexStore store, byte[] from, boolean thorough) {
        try (Rows loose = snapshot.physicalRanges(store.family(), store.ident());
                StoredBlocks blocks = new StoredBlocks(snapshot, store.ident(), false)) {
            return new SealPlanner(store, loose, blocks, thorough).run(from);
        }
    }

    private Step run(byte[] from) {
        found = loose.seekRange(from, StoredBlocks.start(store.ident()), false);
        while (found && rows < STEP_ROWS && bytes < STEP_BYTES && Keys.precedes(plannedTo, loose.key(), false)) {
            planSegment();
        }
        return new Step(new Seal(store, segments), found ? Optional.of(loose.key()) : Optional.empty(), skipped);
    }

    private void planSegment() {
        byte[] from = loose.key();
        byte[] series = series(from);
        List<Block> replaced = new ArrayList<>();
        List<Block.Entry> changes = new ArrayList<>();
        Block next = blocks.ceiling(from);
        int room = maxRows;
        if (next != null && !Keys.precedes(from, next.firstKey(), false)) {
            gather(changes, Keys.after(next.lastKey()), maxRows, next);
            if (changes.isEmpty() || !(thorough || repaysRewrite(changes, next))) {
                skipped += changes.size();
                return;
            }
            replaced.add(next);
            room -= next.rows();
            next = blocks.step(false);
        }
        byte[] end = KeyString.after(series);
        gather(changes, next != null && Keys.precedes(next.firstKey(), end, false) ? next.firstKey() : end, room, null);
        if (changes.isEmpty()) {
            return;
        }
        List<Block.Entry> entries = merge(replaced.isEmpty() ? List.of() : decode(replaced.getFirst()), changes);
        if (replaced.isEmpty() && (entries.size() < MIN_ROWS || !(records || followsInsertion(entries)))) {
            skipped += entries.size();
            if (entries.size() == changes.size()) {
                return;
            }
            entries.clear();
        }
        byte[] to = changes.getLast().key();
        byte[] last = replaced.isEmpty() || Keys.precedes(replaced.getFirst().lastKey(), to, false)
                ? to
                : replaced.getFirst().lastKey();
        absorbPredecessors(from, series, entries, replaced);
        segments.add(
                new Seal.Segment(from, to, replaced.stream().map(Block::lastKey).toList(), encode(entries)));
        plannedTo = last;
    }

    private boolean repaysRewrite(List<Block.Entry> changes, Block block) {
        int ratio = records ? RECORD_REWRITE_RATIO : INDEX_REWRITE_RATIO;
        return changes.stream()
                        .mapToInt(change ->
                                SealedIdents.isDeletionMarker(change.value()) ? DELETION_REWRITE_RATIO : ratio)
                        .sum()
                >= block.rows();
    }

    /** Returns the prefix that all keys of a block share. */
    private byte[] series(byte[] key) {
        return records ? store.from(SeriesKeys.series(RecordStore.recordId(key))) : store.start();
    }

    /** Adds the loose rows before a bound. One that is too large stays loose, and only removes its old version from the block. */
    private void gather(List<Block.Entry> changes, byte[] end, int limit, @Nullable Block block) {
        long maxBytes = bytes + BLOCK_BYTES;
        for (;
                found && changes.size() < limit && bytes < maxBytes && Keys.precedes(loose.key(), end, false);
                found = loose.next()) {
            Block.Entry entry = new Block.Entry(loose.key(), loose.value());
            count(entry);
            boolean fits = records
                    ? entry.value().length <= RecordBlock.MAX_DOCUMENT_BYTES
                    : entry.key().length - RecordId.lengthAtEnd(entry.key()) <= IndexBlock.MAX_KEY_BYTES
                            && entry.key().length <= RecordBlock.MAX_DOCUMENT_BYTES;
            if (fits || SealedIdents.isDeletionMarker(entry.value())) {
                changes.add(entry);
            } else if (block != null && Arrays.equals(block.key(block.rank(entry.key(), false)), entry.key())) {
                changes.add(new Block.Entry(entry.key(), SealedIdents.deletionMarker()));
            } else {
                skipped++;
            }
        }
    }

    private void count(Block.Entry entry) {
        rows++;
        bytes += size(entry);
    }

    private static int size(Block.Entry entry) {
        return entry.key().length + entry.value().length;
    }

    private List<Block.Entry> decode(Block block) {
        List<Block.Entry> entries = block.entries();
        entries.forEach(this::count);
        return entries;
    }

    private static List<Block.Entry> merge(List<Block.Entry> sealed, List<Block.Entry> changes) {
        List<Block.Entry> merged = new ArrayList<>(sealed.size() + changes.size());
        int at = 0;
        for (Block.Entry change : changes) {
            for (;
                    at < sealed.size()
                            && !Keys.precedes(change.key(), sealed.get(at).key(), false);
                    at++) {
                if (!Arrays.equals(change.key(), sealed.get(at).key())) {
                    merged.add(sealed.get(at));
                }
            }
            if (!SealedIdents.isDeletionMarker(change.value())) {
                merged.add(change);
            }
        }
        merged.addAll(sealed.subList(at, sealed.size()));
        return merged;
    }

    /** Random keys stay loose: they compress badly, and each insert would have to decode a block. */
    private static boolean followsInsertion(List<Block.Entry> entries) {
        int trend = 0;
        for (int i = 1; i < entries.size(); i++) {
            trend += Long.compare(
                    RecordId.numberAtEnd(entries.get(i).key()),
                    RecordId.numberAtEnd(entries.get(i - 1).key()));
        }
        return Math.abs(trend) >= entries.size() / 3;
    }

    private void absorbPredecessors(byte[] from, byte[] series, List<Block.Entry> entries, List<Block> replaced) {
        var _ = blocks.ceiling(from);
        while (!entries.isEmpty() && entries.size() < maxRows) {
            Block previous = blocks.step(true);
            if (previous == null
                    || previous.rows() > Math.min(maxRows - entries.size(), MERGE_RATIO * entries.size())
                    || (long) previous.rows() * size(entries.getFirst()) > BLOCK_BYTES
                    || bytes > 2 * STEP_BYTES
                    || !Keys.precedes(plannedTo, previous.firstKey(), false)
                    || !Arrays.equals(series, series(previous.lastKey()))) {
                return;
            }
            entries.addAll(0, decode(previous));
            replaced.add(previous);
        }
    }

    private List<Block> encode(List<Block.Entry> entries) {
        long size = entries.stream().mapToLong(SealPlanner::size).sum();
        // Late rows may overfill a block a little, so that one of them does not split it.
        int parts =
                (int) Math.max(Math.ceilDiv(entries.size(), maxRows * 3 / 2), Math.ceilDiv(size, BLOCK_BYTES * 3 / 2));
        List<Block> encoded = new ArrayList<>();
        for (int i = 0; i < parts; i++) {
            List<Block.Entry> part = entries.subList(i * entries.size() / parts, (i + 1) * entries.size() / parts);
            encoded.addAll(records ? RecordBlock.encode(part) : List.of(IndexBlock.encode(part)));
        }
        return encoded;
    }
}
