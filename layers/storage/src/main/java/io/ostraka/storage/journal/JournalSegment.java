package io.ostraka.storage.journal;

import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * The file to which a {@link JournalWriter} appends; docs/internals/formats.md specifies it. Files are reused, because a sync
 * that changes no file size is much faster. A random salt tells this use's records from earlier ones and from documents
 * that imitate a record. Not thread-safe.
 */
@NullMarked
final class JournalSegment implements AutoCloseable {
    static final int VERSION = 1;
    static final int HEADER_BYTES = 24;
    static final int RECORD_HEADER_BYTES = 24;

    /** Only whole pages are written, so that the kernel never has to read one first. */
    private static final int PAGE_BYTES = 4 << 10;

    /** Stays in the processor's cache between the copy, the checksum and the write. */
    private static final int BUFFER_BYTES = 128 << 10;

    private static final byte[] ZEROS = new byte[PAGE_BYTES];
    private static final SecureRandom SALTS = new SecureRandom();

    private final FileChannel file;
    private final boolean synced;
    private final long salt = SALTS.nextLong() | 1;
    private final CRC32C checksum = new CRC32C();

    /** Holds the file's bytes from {@link #bufferOffset} to the end of the last record. */
    private final ByteBuffer buffer;

    private long bufferOffset;
    private long fileBytes;
    private long lastRecordOffset;

    private JournalSegment(FileChannel file, ByteBuffer buffer, boolean synced) {
        this.synced = synced;
        this.file = file;
        this.buffer = buffer.clear();
    }

    static ByteBuffer newBuffer() {
        return ByteBuffer.allocateDirect(BUFFER_BYTES);
    }

    /** Writes a header to {@code spare}, which may exist, and then durably renames it to {@code path}. */
    static JournalSegment create(Path spare, Path path, long firstIndex, ByteBuffer buffer, boolean synced)
            throws IOException {
        FileChannel file = FileChannel.open(spare, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            JournalSegment segment = new JournalSegment(file, buffer, synced);
            segment.fileBytes = file.size();
            segment.put(ByteBuffer.allocate(HEADER_BYTES - Integer.BYTES)
                    .putInt(VERSION)
                    .putLong(firstIndex)
                    .putLong(segment.salt)
                    .flip());
            segment.finishRecord();
            Files.move(spare, path, StandardCopyOption.ATOMIC_MOVE);
            Durable.sync(path.resolveSibling("."));
            return segment;
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /** Appends a record and syncs it. Consumes the buffers. */
    void append(long firstIndex, int entries, List<ByteBuffer> body) throws IOException {
        long length = 0;
        for (ByteBuffer part : body) {
            length += part.remaining();
        }
        lastRecordOffset = usedBytes();
        put(ByteBuffer.allocate(RECORD_HEADER_BYTES)
                .putLong(salt)
                .putLong(firstIndex)
                .putInt(entries)
                .putInt(Math.toIntExact(length))
                .flip());
        for (ByteBuffer part : body) {
            put(part);
        }
        finishRecord();
    }

    private void put(ByteBuffer source) throws IOException {
        while (source.hasRemaining()) {
            if (!buffer.hasRemaining()) {
                writeBuffer();
                bufferOffset += BUFFER_BYTES;
                buffer.clear();
            }
            int from = source.arrayOffset() + source.position();
            int size = Math.min(source.remaining(), buffer.remaining());
            buffer.put(source.array(), from, size);
            checksum.update(source.array(), from, size);
            source.position(source.position() + size);
        }
    }

    /** Appends the checksum, syncs, and keeps the incomplete page for the next record. */
    private void finishRecord() throws IOException {
        put(ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) checksum.getValue()));
        checksum.reset();
        int end = buffer.position();
        // A growing file gains several pages at once, so that the syncs of small records leave its size unchanged.
        int padded = usedBytes() > fileBytes ? BUFFER_BYTES : Math.ceilDiv(end, PAGE_BYTES) * PAGE_BYTES;
        while (buffer.position() < padded) {
            buffer.put(ZEROS, 0, Math.min(PAGE_BYTES, padded - buffer.position()));
        }
        writeBuffer();
        if (synced) {
            file.force(false);
        }
        int complete = end / PAGE_BYTES * PAGE_BYTES;
        buffer.limit(end).position(complete).compact();
        bufferOffset += complete;
    }

    private void writeBuffer() throws IOException {
        write(buffer.flip(), bufferOffset);
        fileBytes = Math.max(fileBytes, bufferOffset + buffer.limit());
    }

    private void write(ByteBuffer bytes, long offset) throws IOException {
        while (bytes.hasRemaining()) {
            var _ = file.write(bytes, offset + bytes.position());
        }
    }

    /** Erases the last record's salt. Nothing may be appended afterwards. */
    void discardLast() throws IOException {
        write(ByteBuffer.allocate(Long.BYTES), lastRecordOffset);
        file.force(false);
    }

    long usedBytes() {
        return bufferOffset + buffer.position();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
