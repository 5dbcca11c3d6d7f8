package io.ostraka.storage;

import com.sun.management.UnixOperatingSystemMXBean;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.storage.directory.Ballast;
import io.ostraka.storage.files.NativeLibrary;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.HyperClockCache;
import org.rocksdb.RateLimiter;
import org.rocksdb.WriteBufferManager;

/**
 * What all engines of one process share: a block cache, the write buffers charged to it, and the bounds. Made once,
 * passed to every {@link Engine}, closed after the last of them. Safe for many threads.
 */
public final class StorageResources implements AutoCloseable {

    private final long descriptorLimit =
            ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? unix.getMaxFileDescriptorCount()
                    : 16_384;
    private final StorageLimits limits;
    private final Function<Path, Ballast> ballasts;
    private final boolean synced;
    private final Cache cache;
    private final Optional<RateLimiter> rateLimiter;
    private final ValueReader values = new ValueReader();
    private final WriteBufferManager writeBuffers;
    private final BloomFilter filter;
    private final RecordRing[] rings;
    private final AtomicInteger stores = new AtomicInteger();
    private final Set<StoreFiles> openStores = ConcurrentHashMap.newKeySet();
    private final PendingWrites pendingWrites = new PendingWrites();

    private StorageResources(StorageLimits limits, int processors, Function<Path, Ballast> ballasts, boolean synced) {
        this.synced = synced;
        this.ballasts = ballasts;
        this.limits = limits;
        // RocksDB chooses the size of the hash table and the number of partitions.
        cache = new HyperClockCache(limits.rocksCacheBytes(), 0, -1, false);
        rateLimiter = Optional.of(limits.option(RocksOption.RATE_LIMITER_BYTES_PER_SEC))
                .filter(rate -> rate > 0)
                .map(RateLimiter::new);
        // Each ring has a lock, and is given at least 4 MB.
        rings = new RecordRing
                [Integer.highestOneBit(
                        Math.clamp(Math.min(4L * processors, limits.recordCacheBytes() >> 22), 16, 512))];
        long indexBytes = Math.min(limits.recordCacheBytes() / 24, HeapShare.RECORD_CACHE_INDEX.bytes());
        Arrays.setAll(rings, _ -> new RecordRing(limits.recordCacheBytes() / rings.length, indexBytes / rings.length));
        // No stalls: a writer that waits for the flush of another engine's buffers would tie members to each other.
        writeBuffers = new WriteBufferManager(limits.writeBufferBytes(), cache, false);
        filter = new BloomFilter(10);
    }

    public static StorageResources open(StorageLimits limits) {
        return open(limits, Ballast::none, true);
    }

    /** Opens the resources of members whose data is deleted when the process ends. Their writes are not synced. */
    public static StorageResources openUnsynced(StorageLimits limits) {
        return open(limits, Ballast::none, false);
    }

    /** Opens the resources of a server process with one member, which keeps a {@link Ballast}. */
    public static StorageResources openWithBallast(StorageLimits limits) {
        return open(limits, Ballast::standard, true);
    }

    /** Opens the resources of a host, whose members come and go. They share one {@link Ballast} in {@code directory}. */
    public static StorageResources openForHost(StorageLimits limits, Path directory) {
        Ballast shared = Ballast.standard(directory);
        shared.releaseIfFull();
        return open(limits, _ -> shared, true);
    }

    private static StorageResources open(StorageLimits limits, Function<Path, Ballast> ballasts, boolean synced) {
        NativeLibrary.load();
        return new StorageResources(limits, Runtime.getRuntime().availableProcessors(), ballasts, synced);
    }

    boolean syncsWrites() {
        return synced;
    }

    /** Returns the ballast that protects the member with this data directory. */
    public Ballast ballast(Path dataDirectory) {
        return ballasts.apply(dataDirectory);
    }

    /** Leaves three quarters of the process's file descriptors to connections. Changes only when the members double or halve. */
    int maxOpenFiles() {
        return Math.clamp(descriptorLimit / 4 / Integer.highestOneBit(2 * SharedJvm.members() - 1), 32, 65_536);
    }

    public StorageLimits limits() {
        return limits;
    }

    RecordCache newRecordCache() {
        return new RecordCache(rings, stores.incrementAndGet(), limits.recordCacheBytes());
    }

    public PendingWrites pendingWrites() {
        return pendingWrites;
    }

    /** Returns the mutable set in which each engine registers while it is open. */
    Set<StoreFiles> openStores() {
        return openStores;
    }

    ValueReader values() {
        return values;
    }

    Optional<RateLimiter> rateLimiter() {
        return rateLimiter;
    }

    Cache cache() {
        return cache;
    }

    WriteBufferManager writeBuffers() {
        return writeBuffers;
    }

    BloomFilter filter() {
        return filter;
    }

    /** Bytes of the block and record caches in use now. */
    public long cacheUsedBytes() {
        return cache.getUsage()
                + Arrays.stream(rings).mapToLong(RecordRing::usedBytes).sum();
    }

    /** Only after the last engine that uses them has closed. */
    @Override
    public void close() {
        Arrays.stream(rings).forEach(RecordRing::close);
        filter.close();
        rateLimiter.ifPresent(RateLimiter::close);
        writeBuffers.close();
        cache.close();
    }
}
