package io.ostraka.node.view;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Where documents were found by their {@code _id} last, so that the next look-up reads the document without a walk on the index:
 * that is a seventh of a point read. Each answer is a guess: the document may be gone, be another's, or not yet have been there
 * in the snapshot that is read, so the caller must check the {@code _id} that it finds. For the same reason nothing ever has to be
 * taken back. Half a megabyte for a member, whatever it holds. Safe for many threads.
 */
final class FoundRecords {
    private static final int SLOT_BITS = 16;
    /** Of a slot's 64 bits, those that hold the record's number; the rest tell most other keys of the slot from this one. */
    private static final int NUMBER_BITS = 40;

    private static final long NUMBER = (1L << NUMBER_BITS) - 1;

    private final AtomicLongArray slots = new AtomicLongArray(1 << SLOT_BITS);

    /** Where the document of an {@code _id} may be. */
    Optional<RecordId> guess(int collection, KeyString id) {
        long hash = hash(collection, id);
        long slot = slots.getOpaque(slot(hash));
        return slot != 0 && (slot & ~NUMBER) == (hash & ~NUMBER)
                ? Optional.of(RecordId.of(slot & NUMBER))
                : Optional.empty();
    }

    /** Remembers the number of the record that has an {@code _id}. */
    void found(int collection, KeyString id, RecordId record) {

        long number = record.number();
        if (number > 0 && number <= NUMBER) {
            long hash = hash(collection, id);
            slots.setOpaque(slot(hash), hash & ~NUMBER | number);
        }
    }

    /**
     * FNV-1a of 64 bits, folded: its lowest bits are the slot, its highest tell keys apart. Not {@code Arrays.hashCode}, which has
     * a few hundred values for ten thousand small numbers.
     */
    private static long hash(int collection, KeyString id) {
        long hash = 0xCBF29CE484222325L ^ collection;
        for (byte b : id.bytes()) {
            hash = (hash ^ b & 0xFF) * 0x100000001B3L;
        }
        return hash ^ hash >>> 32;
    }

    private static int slot(long hash) {
        return (int) hash & (1 << SLOT_BITS) - 1;
    }
}
