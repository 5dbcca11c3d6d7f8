package io.ostraka.storage;

import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.column.Block;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The invariants of blocks and table files, which {@link CheckedMode} asserts on the snapshots around a write. */
@NullMarked
public final class StoreChecks {
    private StoreChecks() {}

    /**
     * Checks that a seal left ordered blocks that do not overlap, and changed nothing that readers see.
     *
     * @param written the records that the same batch wrote
     */
    public static void checkSeal(Seal seal, StoreSnapshot before, StoreSnapshot after, Predicate<RecordId> written) {
        IndexStore store = seal.store();
        for (Seal.Segment segment : seal.segments()) {
            List<byte[]> bounds = new ArrayList<>(List.of(segment.from(), segment.to()));
            bounds.addAll(segment.removed());
            segment.added().forEach(block -> bounds.addAll(List.of(block.firstKey(), block.lastKey())));
            bounds.sort(Arrays::compareUnsigned);
            byte[] end = Keys.after(bounds.getLast());
            checkBlocks(after, store.ident(), bounds.getFirst(), end);
            try (Rows old = before.rows(store.family(), bounds.getFirst(), end);
                    Rows sealed = after.rows(store.family(), bounds.getFirst(), end)) {
                checkSameRows(old, sealed, written);
            }
        }
    }

    /** Checks the blocks in a range and their two neighbors. */
    private static void checkBlocks(StoreSnapshot snapshot, int ident, byte[] from, byte[] end) {
        try (StoredBlocks blocks = new StoredBlocks(snapshot, ident, false)) {
            var _ = blocks.ceiling(from);
            Block preceding = blocks.step(true);
            byte[] previous = preceding == null ? Keys.ofInt(ident) : preceding.lastKey();
            for (Block block = blocks.ceiling(from); block != null; block = blocks.step(false)) {
                for (int row = 0; row < block.rows(); row++) {
                    byte[] key = block.key(row);
                    if (!Keys.precedes(previous, key, false)) {
                        CheckedMode.that(false, "the sealed key %s follows %s", hex(key), hex(previous));
                    }
                    if (!Keys.precedes(key, end, false)) {
                        return;
                    }
                    previous = key;
                }
            }
        }
    }

    private static void checkSameRows(Rows old, Rows sealed, Predicate<RecordId> written) {
        byte[] key = skip(old, old.first(), written);
        byte[] other = skip(sealed, sealed.first(), written);
        while (key != null && Arrays.equals(key, other) && Arrays.equals(old.value(), sealed.value())) {
            key = skip(old, old.next(), written);
            other = skip(sealed, sealed.next(), written);
        }
        CheckedMode.that(key == null && other == null, "a seal replaced the row %s by %s", hex(key), hex(other));
    }

    /** Returns the first key from the current one whose record was not written. */
    private static byte @Nullable [] skip(Rows rows, boolean found, Predicate<RecordId> written) {
        boolean valid = found;
        while (valid && written.test(IndexStore.recordId(rows.key()))) {
            valid = rows.next();
        }
        return valid ? rows.key() : null;
    }

    /** Returns the IDs that a snapshot holds within a table's bounds and numbers. */
    public static List<RecordId> recordsOf(RecordTable table, StoreSnapshot snapshot) {
        List<RecordId> ids = new ArrayList<>();
        try (Rows rows = snapshot.rows(Family.RECORDS, table.firstKey(), Keys.after(table.lastKey()))) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                if (table.contains(rows.key())) {
                    ids.add(RecordStore.recordId(rows.key()));
                }
            }
        }
        return ids;
    }

    /** Checks an answer that was not read from RocksDB. Null stands for an absent key. */
    static void checkAnswer(String source, byte[] key, byte @Nullable [] answer, byte @Nullable [] stored) {
        if (!Arrays.equals(answer, stored)) {
            CheckedMode.that(
                    false,
                    "%s has %s for the key %s, but the store has %s",
                    source,
                    hex(answer),
                    hex(key),
                    hex(stored));
        }
    }

    private static String hex(byte @Nullable [] bytes) {
        return bytes == null ? "nothing" : HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 64));
    }
}
