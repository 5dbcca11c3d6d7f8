package io.ostraka.undo.file;

import io.ostraka.core.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/**
 * An append-only file of records, each a list of byte arrays. A record is its length, its CRC32C and its fields with their
 * lengths. I/O errors are unchecked. Not thread-safe.
 */
@NullMarked
public final class RecordFile implements AutoCloseable {
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Ends a sealed file, so that a truncation is noticed. */
    private static final byte[] SEAL = "\0\0\0\0seal".getBytes(StandardCharsets.US_ASCII);

    private final Path path;
    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private long flushed;

    private RecordFile(Path path, OpenOption... options) throws IOException {
        this.path = path;
        channel = FileChannel.open(path, options);
        flushed = channel.size();
    }

    /** Creates an empty file, in place of any other. */
    public static RecordFile create(Path path) {
        return Io.get(() -> {
            Files.deleteIfExists(path);
            return openLog(path);
        });
    }

    /** Opens or creates a file for appending. It drops a last record that a crash left incomplete. */
    public static RecordFile openLog(Path path) {
        return Io.get(() -> {
            RecordFile file =
                    new RecordFile(path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            try {
                PrivateFiles.restrict(path);
                file.dropTornTail();
                return file;
            } catch (IOException | RuntimeException e) {
                file.close();
                throw e;
            }
        });
    }

    /** Opens a sealed file for reading. */
    public static RecordFile openSealed(Path path) {
        return Io.get(() -> {
            RecordFile file = new RecordFile(path, StandardOpenOption.READ);
            file.flushed -= SEAL.length;
            if (file.flushed < 0 || !file.bytesAt(file.flushed, SEAL.length).equals(ByteBuffer.wrap(SEAL))) {
                file.close();
                throw file.damaged();
            }
            return file;
        });
    }

    /** Writes a sealed file that appears whole or not at all. */
    public static void write(Path path, Consumer<RecordFile> content) {
        Path partial = path.resolveSibling(path.getFileName() + ".partial");
        try (RecordFile file = create(partial)) {
            content.accept(file);
            file.seal();
        }
        Io.rename(partial, path);
    }

    /** Returns the first field of each record of a small sealed file. */
    public static List<byte[]> readAll(Path path) {
        List<byte[]> all = new ArrayList<>();
        try (RecordFile file = openSealed(path)) {
            file.forEach((fields, _) -> all.add(fields.getFirst()));
        }
        return all;
    }

    private void dropTornTail() throws IOException {
        long offset = 0;
        while (offset < flushed) {
            Optional<ByteBuffer> payload = payloadAt(offset);
            if (payload.isEmpty()) {
                int length = flushed - offset < HEADER_BYTES
                        ? 0
                        : bytesAt(offset, Integer.BYTES).getInt();
                if (length > 0 && offset + HEADER_BYTES + length < flushed) {
                    throw damaged();
                }
                channel.truncate(offset);
                flushed = offset;
                return;
            }
            offset += HEADER_BYTES + payload.get().capacity();
        }
    }

    /** Appends a record of at least one field, and returns its offset. */
    public long append(byte[]... fields) {
        int length = Arrays.stream(fields)
                .mapToInt(field -> Integer.BYTES + field.length)
                .sum();
        ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + length).position(HEADER_BYTES);
        for (byte[] field : fields) {
            record.putInt(field.length).put(field);
        }
        record.putInt(0, length)
                .putInt(Integer.BYTES, checksum(record.slice(HEADER_BYTES, length)))
                .flip();
        long offset = flushed + buffer.position();
        if (record.remaining() <= buffer.remaining()) {
            buffer.put(record);
        } else {
            flush();
            writeFully(record);
        }
        return offset;
    }

    public List<byte[]> read(long offset) {
        flush();
        ByteBuffer payload = Io.get(() -> payloadAt(offset)).orElseThrow(this::damaged);
        List<byte[]> fields = new ArrayList<>();
        while (payload.hasRemaining()) {
            byte[] field = new byte[payload.getInt()];
            payload.get(field);
            fields.add(field);
        }
        return fields;
    }

    /** Passes each record with its offset. */
    public void forEach(ObjLongConsumer<List<byte[]>> action) {
        flush();
        long end = flushed;
        for (long offset = 0; offset < end; ) {
            List<byte[]> fields = read(offset);
            action.accept(fields, offset);
            offset += HEADER_BYTES
                    + fields.stream()
                            .mapToLong(field -> Integer.BYTES + field.length)
                            .sum();
        }
    }

    /** Makes the records durable. */
    public void sync() {
        flush();
        Io.run(() -> channel.force(false));
    }

    /** Marks the file as complete, and makes it durable. */
    public void seal() {
        flush();
        writeFully(ByteBuffer.wrap(SEAL));
        sync();
    }

    private Optional<ByteBuffer> payloadAt(long offset) throws IOException {
        if (offset + HEADER_BYTES > flushed) {
            return Optional.empty();
        }
        ByteBuffer header = bytesAt(offset, HEADER_BYTES);
        int length = header.getInt();
        if (length < Integer.BYTES || offset + HEADER_BYTES + length > flushed) {
            return Optional.empty();
        }
        ByteBuffer payload = bytesAt(offset + HEADER_BYTES, length);
        return checksum(payload.slice()) == header.getInt() ? Optional.of(payload) : Optional.empty();
    }

    private ByteBuffer bytesAt(long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            if (channel.read(bytes, offset + bytes.position()) < 0) {
                throw damaged();
            }
        }
        return bytes.flip();
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private void flush() {
        writeFully(buffer.flip());
        buffer.clear();
    }

    private void writeFully(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            flushed += Io.get(() -> channel.write(bytes, flushed));
        }
    }

    private UncheckedIOException damaged() {
        return new UncheckedIOException(new IOException(path + " is truncated or damaged"));
    }

    /** Discards the records that were appended since the last {@link #sync}, unless they have been written anyway. */
    @Override
    public void close() {
        Io.run(channel::close);
    }
}
