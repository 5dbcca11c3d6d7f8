package io.ostraka.replication.raft;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Decides from periodic samples whether the log's disk has stalled. It counts samples instead of time, so that a pause of the
 * whole process is no stall. One thread samples, and any thread reads.
 */
@NullMarked
final class StallDetector {
    /** Five seconds at the default heartbeat interval. */
    static final int STALL_SAMPLES = 20;

    /** One long outage of all disks must not excuse a later stall for as long. */
    static final int MAX_STALL_SAMPLES = 6 * STALL_SAMPLES;

    /** The first entry of a segment waits for the syncs of its header, its directory and itself. */
    private static final int SYNCS_PER_ENTRY = 3;

    /** Measures how many samples the last advance of an index took. */
    private static final class Pace {
        private long index;
        private int waiting;
        private int lastSamples;

        void sample(long reached, long lastIndex) {
            if (reached != index) {
                index = reached;
                lastSamples = waiting;
                waiting = 0;
            } else if (reached >= 0 && reached < lastIndex) {
                waiting++;
            }
        }
    }

    private final Pace ownPace = new Pace();
    private final Pace majorityPace = new Pace();

    private long awaitedIndex = -1;
    private long awaitedRequest;
    private final AtomicInteger waitingSamples = new AtomicInteger();

    private long replicatedIndex = -1;
    private int behindSamples;

    private long idleIndex = -1;
    private int idleSamples;

    /** Samples any member. {@code request} identifies the request that is using the log, and is 0 without one. */
    void sample(long lastIndex, long flushIndex, long request) {
        if (flushIndex < Math.min(awaitedIndex, lastIndex) || (request != 0 && request == awaitedRequest)) {
            waitingSamples.incrementAndGet();
        } else {
            awaitedIndex = lastIndex;
            awaitedRequest = request;
            waitingSamples.set(0);
        }
    }

    /** Returns for how many samples the same write has been waiting for the disk. */
    int waitingSamples() {
        return waitingSamples.get();
    }

    boolean isStalled() {
        return waitingSamples.get() >= STALL_SAMPLES;
    }

    /**
     * Samples a leader, and returns whether it must step down.
     *
     * @param majorityIndex the last entry that a majority has on disk, not counting the leader; -1 on a follower
     */
    boolean trailsMajority(long lastIndex, long flushIndex, long majorityIndex) {
        ownPace.sample(flushIndex, lastIndex);
        majorityPace.sample(majorityIndex, lastIndex);
        // Equally slow disks do not sync the same entries together, so the leader can be whole syncs behind.
        long allowed = STALL_SAMPLES + (long) SYNCS_PER_ENTRY * Math.min(ownPace.lastSamples, majorityPace.lastSamples);
        if (flushIndex < Math.min(replicatedIndex, majorityIndex)) {
            if (++behindSamples < Math.min(allowed, MAX_STALL_SAMPLES)) {
                return false;
            }
            // The member stays unelectable until it has synced this entry, even if it has synced earlier ones
            // meanwhile.
            awaitedIndex = Math.max(awaitedIndex, replicatedIndex);
            waitingSamples.accumulateAndGet(behindSamples, Math::max);
            return true;
        }
        replicatedIndex = majorityIndex;
        behindSamples = 0;
        return false;
    }

    /** Samples a leader, and returns whether it must append an entry, because only a write can reveal a stall. */
    boolean needsProbe(long lastIndex) {
        idleSamples = lastIndex == idleIndex ? (idleSamples + 1) % STALL_SAMPLES : 1;
        idleIndex = lastIndex;
        return idleSamples == 0;
    }
}
