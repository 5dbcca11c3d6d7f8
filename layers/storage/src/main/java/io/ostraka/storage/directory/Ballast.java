package io.ostraka.storage.directory;

import io.ostraka.core.file.Volume;
import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that holds disk space for the time when another program has taken the rest. It lies beside the store, so no
 * checkpoint, backup or initial sync includes it. Thread-safe.
 *
 * @param directory the data directory
 * @param bytes the size of the file, or 0 for a member that creates none
 */
@NullMarked
public record Ballast(Path directory, long bytes) {
    /** The size for a server process. */
    public static final long STANDARD_BYTES = 64 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Ballast.class);
    private static final int BLOCK_BYTES = 1 << 20;

    /** The members of a host share one file, which only one of them may write at a time. */
    private static final ReentrantLock WRITING = new ReentrantLock();

    public static Ballast standard(Path directory) {
        return new Ballast(directory, STANDARD_BYTES);
    }

    public static Ballast none(Path directory) {
        return new Ballast(directory, 0);
    }

    Path file() {
        return directory.resolve("ostraka.ballast");
    }

    /** Writes the file unless it is complete or being written. A failure leaves no file behind. */
    void create() throws IOException {
        if (file().toFile().length() < bytes && WRITING.tryLock()) {
            try {
                write();
            } finally {
                WRITING.unlock();
            }
        }
    }

    private void write() throws IOException {
        byte[] block = new byte[BLOCK_BYTES];
        new Random(0).nextBytes(block); // A compressing file system would store no zeros.
        try (OutputStream out = Files.newOutputStream(file())) {
            for (long written = 0; written < bytes; written += BLOCK_BYTES) {
                out.write(block);
            }
        } catch (IOException e) {
            Files.deleteIfExists(file());
            throw e;
        }
    }

    /** Deletes the file, and returns whether it existed. */
    boolean release() {
        boolean deleted = file().toFile().delete();
        if (deleted) {
            LogEvent.log(LOG.atWarn(), 20_001_160, "The disk is nearly full. Deleted {file} to make room", file());
        }
        return deleted;
    }

    /** Makes room for startup, which writes to the directory before a {@link DiskMonitor} exists. */
    public void releaseIfFull() {
        if (Volume.freeBytes(directory) < DiskMonitor.MAX_FLOOR_BYTES) {
            var _ = release();
        }
    }
}
