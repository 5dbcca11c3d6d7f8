package io.ostraka.replication.raft;

import io.ostraka.core.check.Check;

/**
 * When a member flushes its store and truncates its log, and how much of the log it keeps.
 *
 * @param checkpointEntries after so many entries of the log
 * @param checkpointBytes or after so many bytes of them
 * @param keptEntries entries before a checkpoint that stay, for members that are a little behind; whole files only
 * @param keptBytes limit of the log that is kept for such members and for unreachable ones
 * @param segmentBytes of one file of the log
 */
public record RaftLimits(
        long checkpointEntries, long checkpointBytes, long keptEntries, long keptBytes, int segmentBytes) {
    public static final RaftLimits DEFAULT = forOplog(512L << 20);

    /** Returns limits that let a member catch up after missing {@code oplogBytes} of writes. */
    public static RaftLimits forOplog(long oplogBytes) {
        return new RaftLimits(
                100_000,
                Math.clamp(oplogBytes / 2, 1L << 20, 256L << 20),
                10_000,
                oplogBytes,
                Math.clamp(oplogBytes / 8, 4 << 20, 16 << 20));
    }

    public RaftLimits {
        Check.that(checkpointEntries > 0 && checkpointBytes > 0, "a log ends somewhere");
        Check.that(keptEntries >= 0, "entries are kept or not");
        Check.that(segmentBytes >= 4 << 20, "a segment holds the largest of what is sent at once");
    }
}
