package io.ostraka.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The collections and indexes of a store that may have blocks. An ident is added before any snapshot needs it. Thread-safe. */
@NullMarked
final class SealedIdents {
    private static final byte PREFIX = 'Z';
    /** Replaces a deleted value until the next seal. It is neither a document nor type bits. */
    private static final byte[] DELETED = {-1};

    private final Set<Integer> idents = ConcurrentHashMap.newKeySet();

    SealedIdents(RocksDB database, ColumnFamilyHandle meta) throws RocksDBException {
        try (StoreIterator walk = StoreIterator.unlimited(database, meta, new byte[] {PREFIX + 1}, null)) {
            RocksIterator rows = walk.iterator();
            for (rows.seek(new byte[] {PREFIX}); rows.isValid(); rows.next()) {
                idents.add(Keys.getInt(rows.key(), 1));
            }
            rows.status();
        }
    }

    static byte[] key(int ident) {
        return ByteBuffer.allocate(1 + Integer.BYTES).put(PREFIX).putInt(ident).array();
    }

    static byte[] deletionMarker() {
        return DELETED;
    }

    static boolean isDeletionMarker(byte[] value) {
        return Arrays.equals(value, DELETED);
    }

    void add(int ident) {
        idents.add(ident);
    }

    boolean contains(int ident) {
        return !idents.isEmpty() && idents.contains(ident);
    }

    boolean covers(Family family, byte[] key) {
        return (family == Family.RECORDS || family == Family.INDEX)
                && key.length >= Integer.BYTES
                && contains(Keys.getInt(key, 0));
    }
}
