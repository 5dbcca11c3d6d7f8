package io.ostraka.core.file;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The size of a file system, as {@code df} shows it. Blocks that are reserved for the superuser are neither used nor free.
 *
 * @param freeBytes the space that this process can write
 */
@NullMarked
public record Volume(long totalBytes, long usedBytes, long freeBytes) {
    /** Measures the volume of an existing directory. */
    public static Volume of(Path directory) {
        // A FileStore would need a free file descriptor to find the mount point.
        File file = directory.toFile();
        long total = file.getTotalSpace();
        return new Volume(total, total - file.getFreeSpace(), freeBytes(directory));
    }

    /** Returns the size of the volume of an existing directory. */
    public static long totalBytes(Path directory) {
        return directory.toFile().getTotalSpace();
    }

    /** Returns the writable space on the volume of an existing directory. */
    public static long freeBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    /** Whether two paths exist and are known to be on different volumes. */
    public static boolean differs(Path first, Path second) {
        try {
            return !Files.getFileStore(first).equals(Files.getFileStore(second));
        } catch (IOException unknown) {
            return false; // Some containers hide their mount points.
        }
    }
}
