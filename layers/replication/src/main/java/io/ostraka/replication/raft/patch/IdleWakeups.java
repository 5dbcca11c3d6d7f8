package io.ostraka.replication.raft.patch;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.NullMarked;

/**
 * Removes two of Ratis's polls. Its pause monitor has no effect under our settings. Its applying thread polls ten times a second,
 * because its signal is lost if it comes just before the wait, which also delays that commit by a tenth of a second.
 */
@NullMarked
public final class IdleWakeups {
    private IdleWakeups() {}

    /** Call it after the server has started. */
    public static void remove(RaftServer server, RaftServer.Division division) throws IOException {
        RatisInternals.pauseMonitor(server).stop();
        RatisInternals.useCommitSignal(division, new KeptSignal());
    }

    /** A signal that stays set until a wait takes it. */
    private static final class KeptSignal extends AwaitForSignal {
        /** The thread also checks conditions for which no signal is sent, such as the end of a stop. */
        private static final long POLL_MILLIS = 1_000;

        /** It starts set, because a signal may have gone to the one that it replaces. */
        private final Semaphore signals = new Semaphore(1);

        KeptSignal() {
            super("commits");
        }

        @Override
        public boolean await(long ignored, TimeUnit unit) throws InterruptedException {
            boolean signaled = signals.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS);
            return signals.drainPermits() > 0 || signaled;
        }

        @Override
        public void signal() {
            signals.release();
        }
    }
}
