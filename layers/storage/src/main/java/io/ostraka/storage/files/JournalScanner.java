package io.ostraka.storage.files;

import io.ostraka.core.bson.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * Distinguishes a torn final write from corruption in a RocksDB journal or manifest. RocksDB treats both as the end of a
 * journal, which would discard the acknowledged writes that follow a corrupt record.
 *
 * <p>A file consists of 32 KiB blocks of fragments: masked CRC32C (4 bytes), length (2), type (1), payload. Each write is
 * synced before the next starts, so an invalid fragment followed by the start of another write cannot be a torn write.
 */
@NullMarked
final class JournalScanner {
    enum Result {
        INTACT,
        TORN_TAIL,
        CORRUPT
    }

    private static final int BLOCK_BYTES = 32 << 10;
    private static final int HEADER_BYTES = 7;
    private static final int TYPE_OFFSET = 6;
    private static final int CHECKSUM_MASK = 0xa282ead8;
    private static final byte WHOLE_RECORD = 1;
    private static final byte FIRST_FRAGMENT = 2;

    private JournalScanner() {}

    static Result scan(Path file) throws IOException {
        return scan(file, 0);
    }

    /** Scans a file whose first {@code syncedBytes} were synced and therefore cannot be torn. */
    static Result scan(Path file, long syncedBytes) throws IOException {
        return scan(file, syncedBytes, Long.MAX_VALUE);
    }

    /** Scans only the fragments that start before {@code end}, so the file may grow meanwhile. */
    static Result scan(Path file, long syncedBytes, long end) throws IOException {
        boolean invalid = false;
        long blockOffset = 0;
        try (InputStream in = Files.newInputStream(file)) {
            for (byte[] block = in.readNBytes(BLOCK_BYTES); block.length > 0; block = in.readNBytes(BLOCK_BYTES)) {
                int offset = 0;
                while (offset + HEADER_BYTES <= block.length && blockOffset + offset < end) {
                    int length = Byte.toUnsignedInt(block[offset + 4]) | (Byte.toUnsignedInt(block[offset + 5]) << 8);
                    byte type = block[offset + TYPE_OFFSET];
                    if (invalid) {
                        if ((type == WHOLE_RECORD || type == FIRST_FRAGMENT) && isValid(block, offset, length)) {
                            return Result.CORRUPT;
                        }
                        offset++;
                    } else if (isValid(block, offset, length)) {
                        offset += HEADER_BYTES + length;
                    } else if (isValid(block, offset, block.length - offset - HEADER_BYTES)) {
                        return Result.CORRUPT; // A complete fragment with a corrupt length.
                    } else if (blockOffset + offset < syncedBytes) {
                        return Result.CORRUPT;
                    } else {
                        invalid = true;
                    }
                }
                blockOffset += block.length;
            }
        }
        return invalid ? Result.TORN_TAIL : Result.INTACT;
    }

    private static boolean isValid(byte[] block, int offset, int length) {
        if (offset + HEADER_BYTES + length > block.length) {
            return false;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(block, offset + TYPE_OFFSET, length + 1);
        return Integer.rotateRight((int) checksum.getValue(), 15) + CHECKSUM_MASK == Bytes.getInt(block, offset);
    }
}
