package io.ostraka.storage.files;

import io.ostraka.core.bson.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * Distinguishes a torn final write from corruption in a RocksDB journal or manifest. RocksDB treats both as the end of a
 * journal, which would discard the acknowledged writes that follow a corrupt record.
 *
 * <p>A file consists of 32 KiB blocks of fragments: masked CRC32C (4 bytes), length (2), type (1), payload. Each record of a
 * journal is synced before the next starts, so only the last can be torn. A manifest gains several records with one sync,
 * and the disk can store their sectors in any order.
 */
@NullMarked
final class JournalScanner {
    enum State {
        INTACT,
        /** No record starts after the first invalid fragment. */
        TORN_TAIL,
        /** The first invalid fragment lacks a sector, and a valid record follows. A sync of several records can leave this. */
        HOLE,
        CORRUPT
    }

    /** The state of a file, and the offset of its first invalid fragment or else the number of bytes read. */
    record Result(State state, long validBytes) {}

    private static final int BLOCK_BYTES = 32 << 10;
    private static final int SECTOR_BYTES = 512;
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
        long firstInvalid = -1;
        boolean hole = false;
        long blockOffset = 0;
        try (InputStream in = Files.newInputStream(file)) {
            for (byte[] block = in.readNBytes(BLOCK_BYTES); block.length > 0; block = in.readNBytes(BLOCK_BYTES)) {
                int offset = 0;
                while (offset + HEADER_BYTES <= block.length && blockOffset + offset < end) {
                    int length = Byte.toUnsignedInt(block[offset + 4]) | (Byte.toUnsignedInt(block[offset + 5]) << 8);
                    byte type = block[offset + TYPE_OFFSET];
                    if (firstInvalid >= 0) {
                        if ((type == WHOLE_RECORD || type == FIRST_FRAGMENT) && isValid(block, offset, length)) {
                            return new Result(hole ? State.HOLE : State.CORRUPT, firstInvalid);
                        }
                        offset++;
                    } else if (isValid(block, offset, length)) {
                        offset += HEADER_BYTES + length;
                    } else if (isValid(block, offset, block.length - offset - HEADER_BYTES)) {
                        // A complete fragment with a corrupt length.
                        return new Result(State.CORRUPT, blockOffset + offset);
                    } else if (blockOffset + offset < syncedBytes) {
                        return new Result(State.CORRUPT, blockOffset + offset);
                    } else {
                        firstInvalid = blockOffset + offset;
                        hole = lacksSector(block, offset, length);
                    }
                }
                blockOffset += block.length;
            }
        }
        return firstInvalid >= 0 ? new Result(State.TORN_TAIL, firstInvalid) : new Result(State.INTACT, blockOffset);
    }

    /** Whether the rest of a fragment's first sector, or one of its other sectors, holds only zeros. */
    private static boolean lacksSector(byte[] block, int offset, int length) {
        int end = Math.min(block.length, offset + HEADER_BYTES + length);
        int from = offset;
        while (from < end) {
            int to = Math.min(block.length, (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
            if (IntStream.range(from, to).allMatch(at -> block[at] == 0)) {
                return true;
            }
            from = to;
        }
        return false;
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
