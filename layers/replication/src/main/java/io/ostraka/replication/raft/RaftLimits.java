package io.ostraka.replication.raft;

import io.ostraka.core.check.Check;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SharedJvm;

/**
 * When a member flushes its store and truncates its log, and how much of the log it keeps.
 *
 * @param checkpointEntries after so many entries of the log
 * @param checkpointBytes or after so many bytes of them
 * @param keptEntries entries before a checkpoint that stay, for members that are a little behind; whole files only
 * @param keptBytes limit of the log that is kept for such members and for unreachable ones
 * @param segmentBytes of one file of the log
 * @param shared whether the members of the JVM divide {@code checkpointBytes} and {@code keptBytes} among them
 */
public record RaftLimits(
        long checkpointEntries,
        long checkpointBytes,
        long keptEntries,
        long keptBytes,
        int segmentBytes,
        boolean shared) {
    public static final RaftLimits DEFAULT = forOplog(512L << 20, false);

    /** The heap that Ratis keeps for each entry in the log. */
    private static final long INDEX_BYTES_PER_ENTRY = 211;

    private static final long MIN_ENTRIES = 10_000;
    private static final long MIN_CACHE_BYTES = 1 << 20;
    private static final long MAX_CACHE_BYTES = 32 << 20;

    public RaftLimits(
            long checkpointEntries, long checkpointBytes, long keptEntries, long keptBytes, int segmentBytes) {
        this(checkpointEntries, checkpointBytes, keptEntries, keptBytes, segmentBytes, false);
    }

    /** Returns limits that let a member catch up after missing {@code oplogBytes} of writes. */
    public static RaftLimits forOplog(long oplogBytes, boolean shared) {
        return new RaftLimits(
                100_000,
                Math.clamp(oplogBytes / 2, 1L << 20, 256L << 20),
                10_000,
                oplogBytes,
                Math.clamp(oplogBytes / 8, 4 << 20, 16 << 20),
                shared);
    }

    /** Returns the number of entries whose index fits in a member's part of the heap. */
    static long maxEntries() {
        return Math.max(MIN_ENTRIES, HeapShare.RAFT_LOG_INDEX.perMember() / INDEX_BYTES_PER_ENTRY);
    }

    /** Returns the size of the entries that a member caches now. */
    static long cacheBytes() {
        return Math.clamp(HeapShare.RAFT_LOG_ENTRIES.perMember(), MIN_CACHE_BYTES, MAX_CACHE_BYTES);
    }

    /** Whether a log that has grown by this much since its last truncation needs another. */
    boolean isTruncationDue(long bytes, long entries) {
        return bytes >= perMember(checkpointBytes) || entries >= Math.min(checkpointEntries, maxEntries() / 2);
    }

    long keptBytesPerMember() {
        return perMember(keptBytes);
    }

    private long perMember(long bytes) {
        return shared ? SharedJvm.logShare(bytes) : bytes;
    }

    public RaftLimits {
        Check.that(checkpointEntries > 0 && checkpointBytes > 0, "a log ends somewhere");
        Check.that(keptEntries >= 0, "entries are kept or not");
        Check.that(segmentBytes >= 4 << 20, "a segment holds the largest of what is sent at once");
    }
}
