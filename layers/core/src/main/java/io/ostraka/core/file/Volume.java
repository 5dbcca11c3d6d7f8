package io.ostraka.core.file;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The size of a file system. Only space that this process can write is free: blocks that are reserved for the superuser
 * count as used.
 */
@NullMarked
public record Volume(long totalBytes, long freeBytes) {
    /** Measures the volume of an existing directory. */
    public static Volume of(Path directory) {
        // A FileStore would need a free file descriptor to find the mount point.
        File file = directory.toFile();
        return new Volume(file.getTotalSpace(), freeBytes(directory));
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

    public long usedBytes() {
        return totalBytes - freeBytes;
    }
}
