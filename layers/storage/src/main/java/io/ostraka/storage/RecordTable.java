package io.ostraka.storage;

import io.ostraka.core.key.RecordId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * A sorted table file of new records of one collection. Their numbers are consecutive, and no other record has had them.
 *
 * @param lowest the lowest ID, which need not have the first number
 * @param checksum the CRC32C of {@code bytes}
 * @param bytes the file; readers must not move its position
 */
@NullMarked
public record RecordTable(
        int ident, RecordNumbers numbers, RecordId lowest, RecordId highest, int checksum, ByteBuffer bytes) {
    static int checksumOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    public int size() {
        return bytes.remaining();
    }

    byte[] firstKey() {
        return new RecordStore(ident).key(lowest);
    }

    byte[] lastKey() {
        return new RecordStore(ident).key(highest);
    }

    boolean contains(byte[] recordKey) {
        return Keys.getInt(recordKey, 0) == ident
                && numbers.contains(RecordStore.recordId(recordKey).number());
    }
}
