package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.util.Arrays;

/**
 * The entries of one index. A key is a KeyString; several records may have the same one,
 * unique index or not.
 *
 * @param ident the index's number, never used twice, or the collection's if its records are the entries
 * @param family {@link Family#RECORDS} if the records are the entries. Their values are then documents, not type bits.
 */
public record IndexStore(int ident, Family family) {
    /** The length of the key prefix in the Bloom filter: the ident and as much as an ObjectId takes. */
    static final int FILTERED_BYTES = 17;

    /** Set in the ident of an index whose short KeyStrings are padded with zeros, so that the filter covers them too. */
    public static final int PADDED = 1 << 30;

    private static final int BEFORE = 4;

    public IndexStore(int ident) {
        this(ident, Family.INDEX);
    }

    /** Returns an ident's position in the sequence that collections and indexes share. */
    public static int serial(int ident) {
        return ident & ~PADDED;
    }

    private int prefixLength(byte[] keyString) {
        return Math.max(BEFORE + keyString.length, (ident & PADDED) == 0 ? 0 : FILTERED_BYTES);
    }

    /** Returns what precedes the record ID in the entries of a complete KeyString. */
    public byte[] prefix(byte[] keyString) {
        return Arrays.copyOf(from(keyString), prefixLength(keyString));
    }

    public byte[] key(byte[] keyString, RecordId recordId) {
        if (family == Family.RECORDS) {
            return from(RecordId.of(keyString, recordId.number()).toByteArray());
        }
        byte[] id = recordId.toByteArray();
        byte[] key = new byte[prefixLength(keyString) + id.length];
        Keys.putInt(key, 0, ident);
        System.arraycopy(keyString, 0, key, BEFORE, keyString.length);
        System.arraycopy(id, 0, key, key.length - id.length, id.length);
        return key;
    }

    public static RecordId recordId(byte[] key) {
        return RecordId.of(key, key.length - RecordId.lengthAtEnd(key), key.length);
    }

    public static byte[] keyString(byte[] key) {
        int end = key.length - RecordId.lengthAtEnd(key);
        if (end == BEFORE) {
            return recordId(key).orderKey();
        }
        while ((Keys.getInt(key, 0) & PADDED) != 0 && key[end - 1] == 0) {
            end--; // No KeyString ends with a zero.
        }
        return Arrays.copyOfRange(key, BEFORE, end);
    }

    /** Where the entries of a KeyString, or of a prefix of one, begin. */
    public byte[] from(byte[] keyString) {
        byte[] key = new byte[BEFORE + keyString.length];
        Keys.putInt(key, 0, ident);
        System.arraycopy(keyString, 0, key, BEFORE, keyString.length);
        return key;
    }

    public void put(Batch batch, byte[] keyString, RecordId recordId, byte[] typeBits) {
        batch.put(Family.INDEX, key(keyString, recordId), typeBits);
    }

    public void delete(Batch batch, byte[] keyString, RecordId recordId) {
        batch.delete(Family.INDEX, key(keyString, recordId));
    }

    /** All entries, in the order of their keys. */
    public Rows rows(StoreSnapshot snapshot) {
        return snapshot.rows(family, start(), end());
    }

    /** To look for records by their keys. */
    public KeyLookup lookup(StoreSnapshot snapshot) {
        return new KeyLookup(this, snapshot);
    }

    /** Like {@link #rows}, for a long scan that should not displace cached blocks. */
    public Rows sequentialRows(StoreSnapshot snapshot) {
        return snapshot.sequentialRows(family, start(), end());
    }

    public byte[] start() {
        return Keys.ofInt(ident);
    }

    public byte[] end() {
        return Keys.ofInt(ident + 1);
    }

    /** Deletes all of it: for idents that no view can see any more. */
    public void deleteAll(Batch batch) {
        batch.deleteRange(Family.INDEX, start(), end());
        batch.delete(Family.META, SealedIdents.key(ident));
    }

    /** Returns a pooled iterator for {@link Rows#seekRange}. */
    public Rows ranges(StoreSnapshot snapshot) {
        return snapshot.near(family, ident);
    }
}
