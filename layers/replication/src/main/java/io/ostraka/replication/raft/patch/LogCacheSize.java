package io.ostraka.replication.raft.patch;

import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Resizes the cache of an open log, which Ratis 3.3 configures only once. It always caches the open segment, so a small cache
 * needs small segments too.
 */
@NullMarked
public final class LogCacheSize {
    private LogCacheSize() {}

    /** Sets both limits, and evicts closed segments in the background. A larger open segment ends with the next entry. */
    public static void set(RaftLog log, long cacheBytes, long segmentBytes) {
        RatisInternals.setCacheLimits(log, cacheBytes, segmentBytes);
        RatisInternals.cacheEviction(log).signal();
    }
}
