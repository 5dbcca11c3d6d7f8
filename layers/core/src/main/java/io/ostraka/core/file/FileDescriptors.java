package io.ostraka.core.file;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.NullMarked;

/** Keeps incoming connections from taking the last file descriptors, because a store stops if it cannot create a file. Thread-safe. */
@NullMarked
public final class FileDescriptors {
    public static final FileDescriptors PROCESS = new FileDescriptors(FileDescriptors::count, Clock.SYSTEM::nanos);

    private static final int RESERVE_DIVISOR = 10;
    private static final int MAX_RESERVE = 2_048;

    /** Twice the files of a flush, because the stores of a process can all flush while half of the reserve is in use. */
    private static final int RESERVE_PER_STORE = 16;

    /** A server with a smaller share of the limit is not the cause of a shortage, and keeps its connections. */
    private static final int PROTECTED_DIVISOR = 64;

    /** A closed socket keeps its descriptor until its reader wakes up. */
    private static final long CLOSE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * Counting takes time for each open descriptor, so one count decides for up to this many connections. Otherwise
     * members would time out in the listen queue of a full server, behind clients that keep reconnecting.
     */
    private static final int MAX_UNCOUNTED = 256;

    private static final long SHORTAGE_RECOUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    record Usage(long open, long limit) {
        static final Usage UNLIMITED = new Usage(0, Integer.MAX_VALUE);
    }

    /** The kinds of connection, in the order in which they are closed. */
    public enum ConnectionKind {
        UNAUTHENTICATED,
        IDLE,
        BUSY,
        CLUSTER
    }

    /** The connections of one server. {@code close} closes up to the given number of one kind, and returns how many. */
    public record Connections(IntSupplier count, ToIntBiFunction<ConnectionKind, Integer> close) {}

    private final Supplier<Usage> counter;
    private final LongSupplier nanos;
    private final Set<Connections> servers = ConcurrentHashMap.newKeySet();
    private final Set<Object> stores = ConcurrentHashMap.newKeySet();
    private final ReentrantLock reclaiming = new ReentrantLock();
    private final long initialLimit;
    private long reclaimedAt;
    private long countedAt;
    private long uncounted;
    private long reserve;
    private long spare;

    FileDescriptors(Supplier<Usage> counter, LongSupplier nanos) {
        this.counter = counter;
        this.nanos = nanos;
        initialLimit = counter.get().limit();
        reclaimedAt = nanos.getAsLong() - CLOSE_DELAY_NANOS;
    }

    public void addServer(Connections server) {
        servers.add(server);
    }

    public void removeServer(Connections server) {
        servers.remove(server);
    }

    public void addStore(Object store) {
        stores.add(store);
    }

    public void removeStore(Object store) {
        stores.remove(store);
    }

    /** Restores the reserve by closing connections, if files have taken over half of it. Call this before creating many files. */
    public void reclaimForStores() {
        long kept = initialLimit / PROTECTED_DIVISOR;
        if (stores.isEmpty()
                || servers.stream().allMatch(server -> server.count().getAsInt() <= kept)) {
            return;
        }
        reclaiming.lock();
        try {
            if (nanos.getAsLong() - reclaimedAt >= CLOSE_DELAY_NANOS) {
                Usage usage = counter.get();
                if (spare(usage) < -reserve(usage) / 2) {
                    closeConnections(-spare(usage), kept);
                    reclaimedAt = nanos.getAsLong();
                }
            }
        } finally {
            reclaiming.unlock();
        }
    }

    /** Closes one kind on all servers before the next, so that a router's idle clients go before its links to shards. */
    private void closeConnections(long wanted, long kept) {
        List<Connections> largestFirst = servers.stream()
                .map(server -> Map.entry(server, server.count().getAsInt()))
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(Map.Entry::getKey)
                .toList();
        long remaining = wanted;
        for (ConnectionKind kind : ConnectionKind.values()) {
            for (Connections server : largestFirst) {
                int count = (int) Math.min(remaining, server.count().getAsInt() - kept);
                if (count > 0) {
                    remaining -= server.close().applyAsInt(kind, count);
                }
            }
        }
    }

    private long reserve(Usage usage) {
        long forStores = (long) RESERVE_PER_STORE * stores.size();
        return Math.min(MAX_RESERVE, Math.clamp(forStores, usage.limit() / RESERVE_DIVISOR, usage.limit() / 4));
    }

    private long spare(Usage usage) {
        return usage.limit() - reserve(usage) - usage.open();
    }

    /** Counts a new connection, and returns whether it leaves the reserve free, to within an eighth of the reserve. */
    public synchronized boolean admitConnection() {
        if (uncounted == 0 || (spare <= 0 && nanos.getAsLong() - countedAt > SHORTAGE_RECOUNT_NANOS)) {
            Usage usage = counter.get();
            countedAt = nanos.getAsLong();
            reserve = reserve(usage);
            spare = spare(usage);
            uncounted = Math.clamp(Math.max(spare / 4, reserve / 8), 1, MAX_UNCOUNTED);
        }
        uncounted--;
        return spare > 0;
    }

    /** Counts the descriptors to free so that the process's other servers can accept connections. Does not block new ones. */
    public long countShortage() {
        Usage usage = counter.get();
        return Math.max(0, reserve(usage) / 2 - spare(usage));
    }

    /** Credits evicted connections, so that evictions stop once they have made up for the shortage. */
    public synchronized void creditEvicted(int connections) {
        if (spare <= 0) {
            spare += connections;
        }
    }

    /** Whether the last count left room for connections of the cluster, which may use half of the reserve. */
    public synchronized boolean hasRoomForCluster() {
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
