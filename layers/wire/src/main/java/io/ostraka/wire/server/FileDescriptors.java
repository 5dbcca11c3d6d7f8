package io.ostraka.wire.server;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Keeps incoming connections from taking the last file descriptors, because a store stops if it cannot create a file. Thread-safe. */
@NullMarked
final class FileDescriptors {
    static final FileDescriptors PROCESS = new FileDescriptors();

    private static final int RESERVE_DIVISOR = 10;
    private static final int MAX_RESERVE = 2_048;

    /** Counting takes time for each open descriptor, so one count admits up to this many connections. */
    private static final int MAX_UNCOUNTED = 256;

    private long uncounted;
    private long reserve;
    private long lastSpare;

    private FileDescriptors() {}

    /** Counts a new connection, and returns whether it leaves the reserve free. */
    synchronized boolean admitConnection() {
        if (uncounted == 0) {
            lastSpare = spare();
            uncounted = Math.clamp(lastSpare / 4, 0, MAX_UNCOUNTED);
        }
        if (uncounted == 0) {
            return false;
        }
        uncounted--;
        return true;
    }

    /** Whether the last count left room for connections of the cluster, which may use half of the reserve. */
    synchronized boolean hasRoomForCluster() {
        return lastSpare > -reserve / 2;
    }

    private long spare() {
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix)) {
            return Long.MAX_VALUE;
        }
        long limit = unix.getMaxFileDescriptorCount();
        reserve = Math.min(limit / RESERVE_DIVISOR, MAX_RESERVE);
        try {
            return limit < 0 ? Long.MAX_VALUE : limit - reserve - unix.getOpenFileDescriptorCount();
        } catch (InternalError cannotCount) {
            // Counting needs a descriptor itself, and on Linux a mounted /proc.
            return Files.isDirectory(Path.of("/proc/self/fd")) ? -reserve : Long.MAX_VALUE;
        }
    }
}
