package io.ostraka.replication.raft;

import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Tracks how much a follower's data will grow when it applies its stored entries. Thread-safe. */
@NullMarked
final class ApplyBacklog {
    private final NavigableMap<Long, Long> growthByIndex = new TreeMap<>();
    private long totalBytes;

    synchronized void add(long index, long growthBytes) {
        Long replaced = growthBytes > 0 ? growthByIndex.put(index, growthBytes) : growthByIndex.remove(index);
        totalBytes += growthBytes - (replaced == null ? 0 : replaced);
    }

    /**
     * Returns the growth of the committed entries that are not applied yet. Later entries do not count: a follower that
     * paused because of them would never learn of their commit.
     */
    synchronized long growthBytes(long appliedIndex, long commitIndex) {
        while (!growthByIndex.isEmpty() && growthByIndex.firstKey() <= appliedIndex) {
            totalBytes -= growthByIndex.pollFirstEntry().getValue();
        }
        long bytes = totalBytes;
        for (long uncommitted : growthByIndex.tailMap(commitIndex, false).values()) {
            bytes -= uncommitted;
        }
        return bytes;
    }
}
