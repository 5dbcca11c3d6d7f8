package io.ostraka.replication.raft;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Ratis's settings. What is not set here has the library's default. */
final class RaftConfig {
    /** The most of a body in one entry; below half of what Ratis sends at once, above which a leader would step down. */
    static final int PART_BYTES = 1 << 20;

    /** The most that Ratis sends at once. */
    private static final int REQUEST_BYTES = 5 * PART_BYTES / 2;

    /** A chunk can wait for the sync of a whole file. */
    static final long CHECKPOINT_CHUNK_TIMEOUT_MILLIS = 30_000;

    private RaftConfig() {}

    static RaftProperties properties(Path folder, RaftTimes times, RaftLimits limits) {
        RaftProperties properties = new RaftProperties() {
            // Ratis stores the path as text, which it would split at commas. Checkpoint transfers need it absolute.
            @Override
            public List<File> getFiles(String name, List<File> defaultValue) {
                return name.equals(RaftServerConfigKeys.STORAGE_DIR_KEY)
                        ? List.of(folder.toAbsolutePath().toFile())
                        : super.getFiles(name, defaultValue);
            }
        };
        RaftConfigKeys.Rpc.setType(properties, new MemberRpcType());
        RaftServerConfigKeys.setRemovedGroupsDir(
                properties, folder.resolve("removed").toFile());
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(times.electionMin()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(times.electionMax()));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(times.firstElectionMin()));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(times.firstElectionMax()));
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, millis(times.request()));
        // The election timeout alone decides whether a paused leader steps down. See setStepDownWait.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, TimeDuration.valueOf(3650, TimeUnit.DAYS));
        // A laptop's sleep or a long pause of the JVM must not end the server.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(3650, TimeUnit.DAYS));
        // It would append on another thread. DurabilityGate makes a repeated request wait instead.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // It would append and sync a second entry for each commit. See decision 133.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(limits.segmentBytes()));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf(RaftLimits.cacheBytes()));
        // Each member allocates this outside the heap. It must hold the largest request and a checksum.
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(REQUEST_BYTES + Long.BYTES));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(REQUEST_BYTES));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("1MB"));
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        // Above the bytes in flight: on a full queue, a leader would wait for its disk while it holds Ratis's locks.
        RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf("32MB"));
        // Writes may wait for a new member once it votes. The default gap of 1,000 entries can be a gigabyte.
        RaftServerConfigKeys.setStagingCatchupGap(properties, 32);
        RaftServerConfigKeys.setStagingTimeout(properties, millis(CHECKPOINT_CHUNK_TIMEOUT_MILLIS));
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, true);
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, TimeDuration.valueOf(5, TimeUnit.SECONDS));
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
        return properties;
    }

    /** Ratis reads this setting twice: for its pause monitor, and after requesting the state machine for the wait itself. */
    static void setStepDownWait(RaftProperties properties, RaftTimes times) {
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(times.stepDown()));
    }

    /** Ratis reads this range again for each election, its minimum first. */
    static void raiseFirstElectionTimeout(RaftProperties properties, long min) {
        if (millis(min).compareTo(RaftServerConfigKeys.Rpc.firstElectionTimeoutMin(properties)) > 0) {
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(2 * min));
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(min));
        }
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
