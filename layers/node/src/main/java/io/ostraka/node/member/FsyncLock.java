package io.ostraka.node.member;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.write.WriteGate;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.StoreFiles;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Keeps all data files of one member unchanged while they are copied. Locks nest. Thread-safe. */
@NullMarked
public final class FsyncLock {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final StoreFiles files;
    private final ReplicaSet set;
    private final WriteGate gate;
    private final Supplier<Optional<FsyncLock>> local;
    private final ReentrantLock changing = new ReentrantLock();

    /** How many of the locks were taken through a router. Guarded by {@link #changing}. */
    private long routerLocks;

    /** {@code local} supplies the lock of the separate store of the database {@code local}. */
    public FsyncLock(StoreFiles files, ReplicaSet set, WriteGate gate, Supplier<Optional<FsyncLock>> local) {
        this.files = files;
        this.set = set;
        this.gate = gate;
        this.local = local;
    }

    /** Returns the new lock count. Throws LockTimeout, and stays as it was, if running writes do not end in time. */
    public long lock(Operation operation, long timeoutNanos) {
        operation.awaitLock(changing, timeoutNanos);
        try {
            MemberState state = set.state();
            if (state != MemberState.PRIMARY && state != MemberState.SECONDARY && set.maintained() == 0) {
                throw ErrorCode.NOT_PRIMARY_OR_SECONDARY.because(
                        "fsyncLock needs a primary or secondary, but this member is in state %s", state);
            }
            long count = gate.lock(operation, timeoutNanos);
            if (count == 1) {
                try {
                    set.raft().ifPresent(raft -> pause(raft, operation, timeoutNanos));
                    files.freeze();
                    local.get().ifPresent(store -> store.lock(operation, timeoutNanos));
                } catch (RuntimeException e) {
                    resume();
                    var _ = gate.unlock();
                    throw e;
                }
            }
            if (operation.client().ofCluster()) {
                routerLocks++;
            }
            return count;
        } finally {
            changing.unlock();
        }
    }

    private static void pause(RaftGroup raft, Operation operation, long timeoutNanos) {
        raft.files().setLocked(true);
        Clock clock = operation.deadline().clock();
        long start = clock.nanos();
        while (!raft.log().isIdle()) {
            if (clock.nanos() - start >= timeoutNanos) {
                throw ErrorCode.LOCK_TIMEOUT.because(
                        "Fsync lock timed out waiting for replication to pause. Retry the command.");
            }
            operation.sleep(POLL_INTERVAL);
        }
    }

    private void resume() {
        files.unfreeze();
        set.raft().ifPresent(raft -> raft.files().setLocked(false));
    }

    /**
     * Returns the remaining lock count. Throws IllegalOperation if the member is not locked. On a secondary, a router
     * releases only a lock that a router took.
     */
    public long unlock(Operation operation) {
        changing.lock();
        try {
            boolean routed = operation.client().ofCluster();
            if (routed && routerLocks == 0 && set.group().leadership().isEmpty()) {
                throw set.notPrimary();
            }
            if (gate.locks() == 1) {
                local.get().ifPresent(store -> store.unlock(operation));
                resume();
            }
            long left = gate.unlock();
            routerLocks = Math.clamp(routed ? routerLocks - 1 : routerLocks, 0, left);
            return left;
        } finally {
            changing.unlock();
        }
    }

    public boolean isLocked() {
        return gate.locks() > 0;
    }
}
