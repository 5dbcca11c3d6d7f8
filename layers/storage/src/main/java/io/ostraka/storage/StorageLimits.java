package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.ErrorCode;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Bounds of what all engines of one process use together.
 *
 * @param blockCacheBytes the cache size, of which blocks, records and write buffers together fill four fifths
 * @param writeBufferBytes memory for what is written and not yet flushed, over all engines
 * @param memtableBytes when one family of one engine is flushed
 * @param journalBytes when old write-ahead logs force a flush, for one engine
 * @param backgroundJobs flushes and compactions at a time
 * @param diskReserveBytes free disk space below which writes are refused
 * @param verifyBytes largest store whose table files are verified at startup; 0 disables verification
 * @param overrides the RocksDB options that the operator has set
 */
public record StorageLimits(
        long blockCacheBytes,
        long writeBufferBytes,
        long memtableBytes,
        long journalBytes,
        int backgroundJobs,
        long diskReserveBytes,
        long verifyBytes,
        Map<RocksOption, Long> overrides,
        BlockCompressor compressor) {
    public static final StorageLimits DEFAULT =
            new StorageLimits(256L << 20, 128L << 20, 32L << 20, 128L << 20, 2, 256L << 20);

    /** Returns limits for a cache size and this machine's processors. */
    public static StorageLimits forCache(long bytes) {
        return forCache(bytes, "");
    }

    /** Also applies the {@code rocksdbOptions} parameter. Throws BadValue if it is invalid. */
    public static StorageLimits forCache(long bytes, String options) {
        return forHost(bytes, Runtime.getRuntime().availableProcessors(), options);
    }

    static StorageLimits forHost(long bytes, int processors, String options) {
        Map<RocksOption, Long> given = RocksOption.parse(options);
        long writeBuffers = atMost(given, RocksOption.DB_WRITE_BUFFER_SIZE, bytes / 2)
                .orElse(Math.min(bytes / 2, Math.clamp(bytes / 8, 128L << 20, 4L << 30)));
        StorageLimits limits = new StorageLimits(
                bytes,
                writeBuffers,
                atMost(given, RocksOption.WRITE_BUFFER_SIZE, writeBuffers).orElse(writeBuffers / 4),
                Math.max(DEFAULT.journalBytes, writeBuffers),
                given.getOrDefault(RocksOption.MAX_BACKGROUND_JOBS, Math.clamp(processors / 2, 2L, 24L))
                        .intValue(),
                DEFAULT.diskReserveBytes,
                DEFAULT.verifyBytes,
                given,
                BlockCompressor.DEFAULT);
        var _ = atMost(given, RocksOption.BLOCK_CACHE, limits.readCacheBytes());
        return limits;
    }

    private static Optional<Long> atMost(Map<RocksOption, Long> given, RocksOption option, long max) {
        if (given.getOrDefault(option, 0L) > max) {
            throw ErrorCode.BAD_VALUE.because(
                    "%s in rocksdbOptions can be at most %d with this cache size and db_write_buffer_size.",
                    option.label(), max);
        }
        return Optional.ofNullable(given.get(option));
    }

    /** Returns the value in effect. A rate limit of 0 means none. */
    public long option(RocksOption option) {
        long standard = switch (option) {
            case BLOCK_CACHE -> readCacheBytes() / 2;
            case BLOCK_SIZE -> 16 << 10;
            case BYTES_PER_SYNC -> 1 << 20;
            case COMPACTION_READAHEAD_SIZE -> 2 << 20;
            case DB_WRITE_BUFFER_SIZE -> writeBufferBytes;
            case MAX_BACKGROUND_JOBS -> backgroundJobs;
            case MAX_BYTES_FOR_LEVEL_BASE -> Math.max(256L << 20, 8 * memtableBytes);
            case MAX_SUBCOMPACTIONS -> Math.max(1, backgroundJobs / 3);
            case RATE_LIMITER_BYTES_PER_SEC -> 0;
            case TARGET_FILE_SIZE_BASE -> Math.clamp(memtableBytes / 2, 64L << 20, 256L << 20);
            case WRITE_BUFFER_SIZE -> memtableBytes;
        };
        return overrides.getOrDefault(option, standard);
    }

    /** Returns all values in effect, in the syntax of {@code rocksdbOptions}. */
    public String describeOptions() {
        return Stream.of(RocksOption.values())
                .map(option -> option.label() + "=" + option(option))
                .collect(Collectors.joining(";"));
    }

    long recordCacheBytes() {
        return readCacheBytes() - option(RocksOption.BLOCK_CACHE);
    }

    /** Returns the capacity of RocksDB's cache, to which the write buffers are charged. */
    long rocksCacheBytes() {
        return writeBufferBytes + readCacheBytes() - recordCacheBytes();
    }

    /** Like MongoDB's, the caches fill four fifths of the setting. The rest covers their indexes and fragmentation. */
    private long readCacheBytes() {
        return Math.max(0, blockCacheBytes / 5 * 4 - writeBufferBytes);
    }

    public StorageLimits withDiskReserve(long bytes) {
        return new StorageLimits(
                blockCacheBytes,
                writeBufferBytes,
                memtableBytes,
                journalBytes,
                backgroundJobs,
                bytes,
                verifyBytes,
                overrides,
                compressor);
    }

    public StorageLimits withVerification(long bytes) {
        return new StorageLimits(
                blockCacheBytes,
                writeBufferBytes,
                memtableBytes,
                journalBytes,
                backgroundJobs,
                diskReserveBytes,
                bytes,
                overrides,
                compressor);
    }

    public StorageLimits withCompressor(BlockCompressor chosen) {
        return new StorageLimits(
                blockCacheBytes,
                writeBufferBytes,
                memtableBytes,
                journalBytes,
                backgroundJobs,
                diskReserveBytes,
                verifyBytes,
                overrides,
                chosen);
    }

    /** Creates limits that verify stores of up to 1 GB at startup. */
    public StorageLimits(
            long blockCacheBytes,
            long writeBufferBytes,
            long memtableBytes,
            long journalBytes,
            int backgroundJobs,
            long diskReserveBytes) {
        this(
                blockCacheBytes,
                writeBufferBytes,
                memtableBytes,
                journalBytes,
                backgroundJobs,
                diskReserveBytes,
                1L << 30,
                Map.of(),
                BlockCompressor.DEFAULT);
    }

    public StorageLimits {
        overrides = Map.copyOf(overrides);
        Check.that(blockCacheBytes >= 8 << 20, "the block cache holds at least eight megabytes");
        Check.that(writeBufferBytes <= blockCacheBytes, "write buffers are charged to the block cache and fit in it");
        Check.that(memtableBytes <= writeBufferBytes, "one memtable fits in the write buffers");
        Check.that(journalBytes >= memtableBytes, "the journal covers at least one memtable");
        Check.that(backgroundJobs >= 1, "somebody flushes");
        Check.that(diskReserveBytes >= 0, "a reserve is not negative");
    }
}
