package io.ostraka.replication.raft;

import io.ostraka.core.Allowed;
import java.io.IOException;
import java.lang.reflect.Field;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Avoids a deadlock in Ratis 3.3.0. Its log holds a lock while it closes and joins its cache eviction thread, which may be
 * waiting for that lock. Ratis has no public way to stop that thread first.
 */
@NullMarked
final class CacheEviction {
    private static final Logger LOG = LoggerFactory.getLogger(CacheEviction.class);

    private CacheEviction() {}

    /** Stops the thread. Call it before closing the server. */
    @Allowed("reads a private field of Ratis")
    static void stop(RaftServer server, RaftGroupId group) {
        try {
            Field eviction = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
            eviction.setAccessible(true);
            ((AwaitToRun) eviction.get(server.getDivision(group).getRaftLog())).close();
        } catch (IOException | RuntimeException e) {
            LOG.debug("The Raft log is not open", e);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of Ratis evicts its cache in another way", e);
        }
    }
}
