package io.ostraka.wire.server;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Keeps incoming connections from taking the last file descriptors, because a store stops if it cannot create a file. Thread-safe. */
@NullMarked
final class FileDescriptors {
    static final FileDescriptors PROCESS = new FileDescriptors(FileDescriptors::count, Clock.SYSTEM::nanos);

    private static final int RESERVE_DIVISOR = 10;
    private static final int MAX_RESERVE = 2_048;

    /**
     * Counting takes time for each open descriptor, so one count decides for up to this many connections. Otherwise
     * members would time out in the listen queue of a full server, behind clients that keep reconnecting.
     */
    private static final int MAX_UNCOUNTED = 256;

    private static final long SHORTAGE_RECOUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    record Usage(long open, long limit) {
        static final Usage UNLIMITED = new Usage(0, Integer.MAX_VALUE);

        long reserve() {
            return Math.min(limit / RESERVE_DIVISOR, MAX_RESERVE);
        }

        long spare() {
            return limit - reserve() - open;
        }
    }

    private final Supplier<Usage> counter;
    private final LongSupplier nanos;
    private long countedAt;
    private long uncounted;
    private long reserve;
    private long spare;

    FileDescriptors(Supplier<Usage> counter, LongSupplier nanos) {
        this.counter = counter;
        this.nanos = nanos;
    }

    /** Counts a new connection, and returns whether it leaves the reserve free, to within an eighth of the reserve. */
    synchronized boolean admitConnection() {
        if (uncounted == 0 || (spare <= 0 && nanos.getAsLong() - countedAt > SHORTAGE_RECOUNT_NANOS)) {
            Usage usage = counter.get();
            countedAt = nanos.getAsLong();
            reserve = usage.reserve();
            spare = usage.spare();
            uncounted = Math.clamp(Math.max(spare / 4, reserve / 8), 1, MAX_UNCOUNTED);
        }
        uncounted--;
        return spare > 0;
    }

    /** Counts the descriptors to free so that the process's other servers can accept connections. Does not block new ones. */
    long countShortage() {
        Usage usage = counter.get();
        return Math.max(0, usage.reserve() / 2 - usage.spare());
    }

    /** Credits evicted connections, so that evictions stop once they have made up for the shortage. */
    synchronized void creditEvicted(int connections) {
        if (spare <= 0) {
            spare += connections;
        }
    }

    /** Whether the last count left room for connections of the cluster, which may use half of the reserve. */
    synchronized boolean hasRoomForCluster() {
        return spare > -reserve / 2;
    }

    private static Usage count() {
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix)) {
            return Usage.UNLIMITED;
        }
        long limit = unix.getMaxFileDescriptorCount();
        try {
            return limit < 0 ? Usage.UNLIMITED : new Usage(unix.getOpenFileDescriptorCount(), limit);
        } catch (InternalError cannotCount) {
            // Counting needs a descriptor itself, and on Linux a mounted /proc.
            return Files.isDirectory(Path.of("/proc/self/fd")) ? new Usage(limit, limit) : Usage.UNLIMITED;
        }
    }
}
