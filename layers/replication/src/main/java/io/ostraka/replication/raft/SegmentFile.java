package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Volume;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * One file of the Raft log: a header, entries (varint length, protobuf, CRC32C), then preallocated zeros.
 *
 * @param last the last index according to the name; empty for the segment being written
 */
@NullMarked
record SegmentFile(Path path, long first, OptionalLong last) {
    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final byte TERM_TAG = 0x08;
    private static final int SECTOR_BYTES = 512;
    private static final int CHUNK_BYTES = 256 << 10;

    /**
     * The valid prefix of a segment.
     *
     * @param valid its bytes, with the header
     * @param torn whether an incomplete write follows the prefix
     */
    record Contents(long lastIndex, ByteBuffer valid, boolean torn) {}

    /** Lists the segments of a group in log order. */
    static List<SegmentFile> list(Path group) throws IOException {
        return Directories.list(group.resolve("current"), "log_(inprogress_\\d+|\\d+-\\d+)").stream()
                .map(SegmentFile::of)
                .sorted(Comparator.comparingLong(SegmentFile::first))
                .toList();
    }

    static SegmentFile of(Path path) {
        String[] name = String.valueOf(path.getFileName()).split("[_-]", -1);
        return name[1].equals("inprogress")
                ? new SegmentFile(path, Long.parseLong(name[2]), OptionalLong.empty())
                : new SegmentFile(path, Long.parseLong(name[1]), OptionalLong.of(Long.parseLong(name[2])));
    }

    /** Verifies the checksums. Throws {@link RaftFailure} for any damage other than a torn final entry. */
    Contents scan() throws IOException {
        return scan(Long.MAX_VALUE, _ -> {});
    }

    /**
     * Verifies the checksums and passes each valid entry, with its length prefix, to {@code entries}. One sync covers several
     * entries, whose sectors can reach the disk in any order. So a hole of zeroed sectors after {@code syncedIndex} ends the
     * open segment, even if valid entries follow it.
     */
    Contents scan(long syncedIndex, Consumer<ByteBuffer> entries) throws IOException {
        byte[] bytes = Files.readAllBytes(path);
        int valid = 0;
        long index = first - 1;
        if (Arrays.equals(HEADER, Arrays.copyOf(bytes, HEADER.length))) {
            valid = HEADER.length;
            for (int end = entryEnd(bytes, valid); end > 0; end = entryEnd(bytes, valid)) {
                entries.accept(ByteBuffer.wrap(bytes, valid, end - valid));
                valid = end;
                index++;
            }
        }
        boolean torn = false;
        for (int offset = valid; offset < bytes.length; offset++) {
            torn |= bytes[offset] != 0;
            if (entryEnd(bytes, offset) > 0) {
                if (last.isEmpty() && valid > 0 && index >= syncedIndex && hasHole(bytes, valid, offset)) {
                    break;
                }
                throw RaftFailure.damaged(path, "is damaged: checksum mismatch at offset " + valid);
            }
        }
        return new Contents(index, ByteBuffer.wrap(bytes, 0, valid), torn);
    }

    /** Whether a range contains a zeroed sector. The sector in which it starts keeps its earlier bytes. */
    private static boolean hasHole(byte[] bytes, int start, int end) {
        boolean zeroed = true;
        for (int offset = start; offset < end; offset++) {
            zeroed &= bytes[offset] == 0;
            if ((offset + 1) % SECTOR_BYTES == 0) {
                if (zeroed) {
                    return true;
                }
                zeroed = true;
            }
        }
        return false;
    }

    /**
     * Replaces this file with a synced copy of its valid prefix. After a failed sync, Linux keeps serving the pages that it could
     * not write, and no later sync writes them. On a full disk, this writes the same bytes in place instead.
     */
    void rewrite(Contents contents) throws IOException {
        ByteBuffer bytes = contents.valid().duplicate();
        boolean fits = Volume.freeBytes(path) >= bytes.remaining() + CHUNK_BYTES;
        Path target = fits ? path.resolveSibling(path.getFileName() + ".tmp") : path;
        try (FileChannel file = FileChannel.open(target, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // A channel would keep a direct buffer as large as the whole write.
            while (bytes.hasRemaining()) {
                int count = file.write(bytes.slice(bytes.position(), Math.min(bytes.remaining(), CHUNK_BYTES)));
                bytes.position(bytes.position() + count);
            }
            file.truncate(file.position());
            file.force(true);
        }
        Files.move(target, path, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Throws {@link RaftFailure} if this is a closed segment that holds less than its name says. */
    void checkComplete(Contents contents) {
        if (last.isPresent() && (contents.torn() || contents.lastIndex() < last.getAsLong())) {
            throw RaftFailure.damaged(
                    path, "is damaged at offset " + contents.valid().limit());
        }
    }

    /** Returns the end of the valid entry at an offset, or -1. */
    private static int entryEnd(byte[] bytes, int offset) {
        int length = 0;
        int body = offset;
        do {
            if (body >= bytes.length || body - offset == 4) {
                return -1;
            }
            length |= (bytes[body] & 0x7F) << (7 * (body - offset));
        } while (bytes[body++] < 0);
        int end = body + length;
        if (length == 0 || end + Integer.BYTES > bytes.length || bytes[body] != TERM_TAG) {
            return -1;
        }
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, offset, end - offset);
        return (int) checksum.getValue() == ByteBuffer.wrap(bytes).getInt(end) ? end + Integer.BYTES : -1;
    }
}
