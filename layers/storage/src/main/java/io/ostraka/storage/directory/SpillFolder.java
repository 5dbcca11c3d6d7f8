package io.ostraka.storage.directory;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.memory.SharedCounter;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.storage.Rows;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The temporary files of running queries, below the data folder: emptied when it is opened and when it is closed, and never
 * larger than its bound. Most hold rows that are written once and read once. Safe for many threads; a file is one thread's.
 */
public final class SpillFolder implements AutoCloseable {
    /** Up to this size, the files may take all space above the disk reserve. */
    private static final long SMALL_BYTES = 16L << 30;

    private static final String NAME = "spill";
    private static final String FILE_NAMES = "(run|rows)-\\d+";
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int BUFFER_BYTES = 64 << 10;

    /** The files of all servers in the JVM, which share a disk. */
    private static final SharedCounter ON_DISK = new SharedCounter();

    private final Path path;
    private final long minLimit;
    private final LongSupplier spareBytes;
    private final LongConsumer admission;
    private final SharedCounter.Part bytes;
    private final AtomicLong files = new AtomicLong();

    private SpillFolder(
            Path path, long minLimit, LongSupplier spareBytes, LongConsumer admission, SharedCounter counter) {
        bytes = counter.newPart();
        this.admission = admission;
        this.path = path;
        this.minLimit = minLimit;
        this.spareBytes = spareBytes;
    }

    /** Opens the folder within a data folder; what another run has left in it goes. */
    public static SpillFolder open(Path dataFolder, long bytesMax) {
        return open(dataFolder, bytesMax, () -> 0, _ -> {}, new SharedCounter());
    }

    /** Opens the directory with a limit that follows the free space of its disk. */
    public static SpillFolder open(Path dataFolder, DiskMonitor disk) {
        return open(dataFolder, SMALL_BYTES, () -> disk.status().spareBytes(), disk::admitTemporary, ON_DISK);
    }

    private static SpillFolder open(
            Path dataFolder, long minLimit, LongSupplier spareBytes, LongConsumer admission, SharedCounter counter) {
        SpillFolder folder = new SpillFolder(dataFolder.resolve(NAME), minLimit, spareBytes, admission, counter);
        folder.empty();
        return folder;
    }

    /** Deletes only temporary files, because an operator may have linked or mounted another directory here. */
    private void empty() {
        try {
            for (Path file : Directories.list(path, FILE_NAMES)) {
                Files.deleteIfExists(file);
            }
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                var _ = path.toFile().delete();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Bytes of all files now. */
    public long bytes() {
        return bytes.get();
    }

    /** Returns the current limit. It leaves half of a large disk's spare space, so that a query cannot stop writes. */
    public long maxBytes() {
        return bytes.allowance(Math.max(minLimit, (spareBytes.getAsLong() + bytes() + bytes.others()) / 2));
    }

    /** Returns by how much the files can grow within the limit and above the disk reserve. */
    public long availableBytes() {
        return Math.clamp(maxBytes() - bytes(), 0, spareBytes.getAsLong());
    }

    /** A new file. */
    public Writer begin() {
        try {
            Files.createDirectories(path);
            return new Writer(path.resolve("run-" + files.incrementAndGet()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A new file of rows that are read in any order. */
    public Rows rows() {
        try {
            Files.createDirectories(path);
            return new Rows(path.resolve("rows-" + files.incrementAndGet()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        empty();
    }

    private boolean take(long more) {
        admission.accept(more);
        long total = bytes.add(more);
        if (total > minLimit / SharedJvm.servers() && total > maxBytes()) {
            bytes.add(-more);
            return false;
        }
        return true;
    }

    private void delete(Path file, long size) {
        try {
            bytes.add(-size);
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Inverted, so that zeroed bytes are not a valid empty row. */
    private static int checksum(byte[] row) {
        CRC32C checksum = new CRC32C();
        checksum.update(row);
        return ~(int) checksum.getValue();
    }

    private static UncheckedIOException damaged(Path file) {
        return new UncheckedIOException(
                new IOException("Temporary file " + file + " is truncated or corrupt. Repeat the operation."));
    }

    /** A file being written. */
    public final class Writer implements AutoCloseable {
        private final Path file;
        private final DataOutputStream out;
        private long size;
        private boolean ended;

        private Writer(Path file) throws IOException {
            this.file = file;
            this.out = new DataOutputStream(new BufferedOutputStream(
                    Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                    BUFFER_BYTES));
        }

        /**
         * Adds a row.
         *
         * @return false if the folder is full: nothing was added then
         */
        public boolean add(byte[] row) {
            long more = HEADER_BYTES + (long) row.length;
            if (!take(more)) {
                return false;
            }
            size += more;
            try {
                out.writeLong((long) checksum(row) << Integer.SIZE | row.length);
                out.write(row);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return true;
        }

        /** Ends the file, for reading. */
        public Reader end() {
            try {
                out.close();
                ended = true;
                return new Reader(file, size);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Deletes the file, unless it was ended. */
        @Override
        public void close() {
            if (ended) {
                return;
            }
            ended = true;
            try (DataOutputStream _ = out) {
                delete(file, size);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** A file of rows that are read in any order, also while it grows; it is deleted when this is closed. One thread. */
    public final class Rows implements AutoCloseable {
        private static final int LENGTH_BITS = 28;

        /** A row's offset and length share one non-negative long. */
        private static final long MAX_FILE_BYTES = 1L << (Long.SIZE - 1 - LENGTH_BITS);

        private final Path file;
        private final FileChannel channel;
        private final ByteBuffer unwritten = ByteBuffer.allocate(BUFFER_BYTES);
        private long written;
        private boolean closed;
        private long size;

        private Rows(Path file) throws IOException {
            this.file = file;
            this.channel = FileChannel.open(
                    file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.READ);
        }

        /**
         * Adds a row of less than 256 MB.
         *
         * @return where it is; nothing if the folder is full
         */
        public OptionalLong add(byte[] row) {
            if (size >= MAX_FILE_BYTES) {
                throw ErrorCode.OUT_OF_DISK_SPACE.because(
                        "The temporary file of one pipeline stage has reached its limit of %d bytes. Process less data at once.",
                        MAX_FILE_BYTES);
            }
            int length = row.length + Integer.BYTES;
            if (!take(length)) {
                return OptionalLong.empty();
            }
            long place = size << LENGTH_BITS | row.length;
            size += length;
            if (length > unwritten.remaining()) {
                flush();
            }
            if (length > unwritten.capacity()) {
                write(ByteBuffer.wrap(row));
            } else {
                unwritten.put(row);
            }
            unwritten.putInt(checksum(row));
            return OptionalLong.of(place);
        }

        private void flush() {
            write(unwritten.flip());
            unwritten.clear();
        }

        private void write(ByteBuffer buffer) {
            try {
                while (buffer.hasRemaining()) {
                    written += channel.write(buffer, written);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** @param place as {@link #add} has given it */
        public byte[] get(long place) {
            byte[] value = new byte[(int) (place & (1L << LENGTH_BITS) - 1)];
            ByteBuffer row = ByteBuffer.allocate(value.length + Integer.BYTES);
            long at = place >>> LENGTH_BITS;
            if (at + row.capacity() > written) {
                flush();
            }
            try {
                while (row.hasRemaining()) {
                    if (channel.read(row, at + row.position()) < 0) {
                        throw damaged(file);
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (row.flip().get(value).getInt() != checksum(value)) {
                throw damaged(file);
            }
            return value;
        }

        @Override
        public void close() {
            if (closed) {
                return;
            }
            closed = true;
            try (channel) {
                delete(file, size);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** A file being read; it is deleted when this is closed. */
    public final class Reader implements AutoCloseable {
        private final Path file;
        private final long size;
        private long position;
        private boolean closed;

        /** Opened by the first read: every connection can have a waiting file, and the store fails without free descriptors. */
        private @Nullable DataInputStream in;

        private Reader(Path file, long size) {
            this.file = file;
            this.size = size;
        }

        /** The next row, or nothing at the end. */
        public Optional<byte[]> next() {
            if (position == size) {
                return Optional.empty();
            }
            try {
                if (in == null) {
                    in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES));
                }
                long header = in.readLong();
                int length = (int) header;
                if (length < 0 || length > size - position - HEADER_BYTES) {
                    throw damaged(file);
                }
                byte[] row = new byte[length];
                in.readFully(row);
                if ((int) (header >> Integer.SIZE) != checksum(row)) {
                    throw damaged(file);
                }
                position += HEADER_BYTES + length;
                return Optional.of(row);
            } catch (EOFException _) {
                throw damaged(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() {
            if (closed) {
                return;
            }
            closed = true;
            try (DataInputStream _ = in) {
                delete(file, size);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
