package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.ForwardingExecutorService;
import org.jspecify.annotations.NullMarked;

/**
 * Builds a follower's reply to an append on the thread that completes the append. Ratis would wake a thread of its pool, which
 * only wakes the request's thread. A leader still uses the pool, for the request that starts a handover.
 */
@NullMarked
public final class AppendCompletion extends ForwardingExecutorService {
    private final RaftServer.Division division;
    private final ExecutorService pool;

    private AppendCompletion(RaftServer.Division division, ExecutorService pool) {
        this.division = division;
        this.pool = pool;
    }

    /** Replaces the executor of a division that has not received a request yet. */
    public static void install(RaftServer.Division division) throws IOException {
        RatisInternals.wrapExecutor(division, pool -> new AppendCompletion(division, pool));
    }

    @Override
    protected ExecutorService delegate() {
        return pool;
    }

    @Override
    public void execute(Runnable task) {
        if (division.getInfo().isLeader() || Thread.holdsLock(division)) {
            pool.execute(task);
        } else {
            task.run();
        }
    }
}
