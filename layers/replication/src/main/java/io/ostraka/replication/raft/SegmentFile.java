package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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

    /**
     * The valid prefix of a segment.
     *
     * @param torn whether an incomplete entry follows the prefix
     */
    record Contents(long lastIndex, int validBytes, boolean torn) {}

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
        return scan(_ -> {});
    }

    /** Verifies the checksums and passes each valid entry, with its length prefix, to {@code entries}. */
    Contents scan(Consumer<ByteBuffer> entries) throws IOException {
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
                throw RaftFailure.damaged(path, "is damaged: checksum mismatch at offset " + valid);
            }
        }
        return new Contents(index, valid, torn);
    }

    /** Throws {@link RaftFailure} if this is a closed segment that holds less than its name says. */
    void checkComplete(Contents contents) {
        if (last.isPresent() && (contents.torn() || contents.lastIndex() < last.getAsLong())) {
            throw RaftFailure.damaged(path, "is damaged at offset " + contents.validBytes());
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
