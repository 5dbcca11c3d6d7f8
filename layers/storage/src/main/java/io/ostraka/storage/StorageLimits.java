package io.ostraka.storage;

import io.ostraka.core.check.Check;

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
 */
public record StorageLimits(
        long blockCacheBytes,
        long writeBufferBytes,
        long memtableBytes,
        long journalBytes,
        int backgroundJobs,
        long diskReserveBytes,
        long verifyBytes) {
    public static final StorageLimits DEFAULT =
            new StorageLimits(256L << 20, 128L << 20, 32L << 20, 128L << 20, 2, 256L << 20);

    /** Returns limits for a cache size and this machine's processors. */
    public static StorageLimits forCache(long bytes) {
        long writeBuffers = Math.min(bytes / 2, Math.clamp(bytes / 8, 128L << 20, 1L << 30));
        return new StorageLimits(
                bytes,
                writeBuffers,
                writeBuffers / 4,
                Math.max(DEFAULT.journalBytes, writeBuffers),
                Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 2, 8),
                DEFAULT.diskReserveBytes);
    }

    /** Returns the record cache's share. Blocks get less because the operating system caches their files too. */
    long recordCacheBytes() {
        return readCacheBytes() / 8 * 7;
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
                blockCacheBytes, writeBufferBytes, memtableBytes, journalBytes, backgroundJobs, bytes, verifyBytes);
    }

    public StorageLimits withVerification(long bytes) {
        return new StorageLimits(
                blockCacheBytes,
                writeBufferBytes,
                memtableBytes,
                journalBytes,
                backgroundJobs,
                diskReserveBytes,
                bytes);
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
                1L << 30);
    }

    public StorageLimits {
        Check.that(blockCacheBytes >= 8 << 20, "the block cache holds at least eight megabytes");
        Check.that(writeBufferBytes <= blockCacheBytes, "write buffers are charged to the block cache and fit in it");
        Check.that(memtableBytes <= writeBufferBytes, "one memtable fits in the write buffers");
        Check.that(journalBytes >= memtableBytes, "the journal covers at least one memtable");
        Check.that(backgroundJobs >= 1, "somebody flushes");
        Check.that(diskReserveBytes >= 0, "a reserve is not negative");
    }
}
