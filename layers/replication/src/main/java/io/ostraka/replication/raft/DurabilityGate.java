package io.ostraka.replication.raft;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Enforces the rule that no reply promises more than is on disk; see decision 98. Ratis replies from its log in memory, which
 * is ahead of the disk during a sync. Every request of another member therefore passes through this gate. Thread-safe.
 */
@NullMarked
final class DurabilityGate {
    private static final long POLL_NANOS = 1_000_000;

    private final RaftFiles files;
    private final long timeoutMillis;
    private final ReentrantLock logOrder = new ReentrantLock(/* fair= */ true);

    /** Keeps requests from piling up behind Ratis's lock, which it holds while it writes a term. */
    private final ReentrantLock termOrder = new ReentrantLock(/* fair= */ true);

    private final AtomicLong admitted = new AtomicLong();
    private volatile boolean closed;

    DurabilityGate(RaftFiles files, RaftTimes times) {
        this.files = files;
        timeoutMillis = times.request();
    }

    /**
     * Handles a request that changes the log or vouches for it: an append, a vote, a checkpoint chunk or a handover. Such requests
     * run one at a time. Each starts and ends with the whole log, the term and the vote on disk.
     *
     * @param request must {@linkplain #awaitWrite wait} for its changes to the log: during a truncation, the flush index is too high
     */
    <T> T withSyncedLog(RaftLog log, CheckedSupplier<T, IOException> request) throws IOException {
        acquire(logOrder);
        try {
            admitted.incrementAndGet();
            awaitSync(log);
            T reply = request.get();
            awaitSync(log);
            return reply;
        } finally {
            logOrder.unlock();
        }
    }

    /** Handles a heartbeat or a pre-vote. Its reply promises no entry, so it does not wait for the log. */
    <T> T withSyncedTerm(CheckedSupplier<T, IOException> request) throws IOException {
        acquire(termOrder);
        try {
            checkOpen();
            T reply = request.get();
            files.term().flush();
            return reply;
        } finally {
            termOrder.unlock();
        }
    }

    /** Only a leader appends outside this gate, so the flush index normally covers the log already. */
    private void awaitSync(RaftLog log) throws IOException {
        long last = log.getNextIndex() - 1;
        for (long polls = 0; log.getFlushIndex() < last; polls++) {
            if (TimeUnit.NANOSECONDS.toMillis(polls * POLL_NANOS) >= timeoutMillis) {
                throw timedOut();
            }
            checkOpen();
            LockSupport.parkNanos(POLL_NANOS);
        }
        checkOpen();
        files.term().flush();
    }

    /**
     * Waits for a change to the log, even if interrupted, because the next request must not start before it ends. Ratis never
     * completes the changes that are queued when its log fails or closes.
     */
    <T> T awaitWrite(RaftServer.Division division, Future<T> write) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return write.get(1, TimeUnit.SECONDS);
                } catch (TimeoutException e) {
                    checkOpen();
                    if (!division.getInfo().isAlive()) {
                        throw new IOException("This member closed before it stored the entries", e);
                    }
                } catch (ExecutionException e) {
                    throw IOUtils.toIOException(e);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void acquire(ReentrantLock lock) throws IOException {
        try {
            if (!lock.tryLock(timeoutMillis, TimeUnit.MILLISECONDS)) {
                throw timedOut();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while waiting for an earlier request", e);
        }
    }

    private static IOException timedOut() {
        return new IOException("This member is still waiting for its disk");
    }

    private void checkOpen() throws IOException {
        if (closed) {
            throw new IOException("This member has failed, and is stopping");
        }
    }

    /** Returns a number that identifies the request that is using the log, or 0 if there is none. */
    long currentRequest() {
        return logOrder.isLocked() ? admitted.get() : 0;
    }

    /** Rejects all further requests. After a failed write, the flush index no longer shows what is on disk. */
    void close() {
        closed = true;
    }
}
