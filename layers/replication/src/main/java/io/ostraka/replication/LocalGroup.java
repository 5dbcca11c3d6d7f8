package io.ostraka.replication;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;
import static io.ostraka.core.error.ErrorCode.SHUTDOWN_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.TEMPORARILY_UNAVAILABLE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group of one member. The state's own journal is the log, so an entry is decided when it is applied. Concurrent
 * proposals are applied together, so that they share one write to disk.
 *
 * <p>Each opening is a new term. The thread is this group's own and ends with it.
 */
public final class LocalGroup implements ReplicaGroup {
    private static final Logger LOG = LoggerFactory.getLogger(LocalGroup.class);

    private final ReplicatedState state;
    private final ReplicationLimits limits;
    private final ProposalQueue queue;
    private final AtomicReference<Leadership> leadership = new AtomicReference<>();
    private final Thread thread;
    private LogPosition position;
    private volatile Throwable failure;
    private boolean closed;

    private LocalGroup(String name, ReplicatedState state, ReplicationLimits limits) {
        this.state = state;
        this.limits = limits;
        queue = new ProposalQueue(limits);
        position = state.applied();
        thread = Thread.ofPlatform()
                .daemon()
                .name("apply-" + name)
                .uncaughtExceptionHandler((_, cause) -> failure = cause)
                .unstarted(this::run);
    }

    /**
     * Opens a group over a state and becomes its leader.
     *
     * @param name for the thread
     * @param noOp the bytes of the leader's first entry, which the state takes as changing nothing
     */
    public static LocalGroup open(String name, ReplicatedState state, byte[] noOp, ReplicationLimits limits) {
        LocalGroup group = new LocalGroup(name, state, limits);
        long term = group.position.term() + 1;
        group.position = group.position.next(term);
        var _ = state.apply(List.of(new LogEntry(group.position, term, noOp)));
        group.leadership.set(new Leadership(group.position.incarnation(), term));
        group.thread.start();
        return group;
    }

    @Override
    public Optional<Leadership> leadership() {
        return Optional.ofNullable(leadership.get());
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership under, List<byte[]> proposals) {
        return propose(under, proposals, 0);
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership under, List<byte[]> proposals, long appliedBytes) {
        ProposalQueue.Pending pending =
                new ProposalQueue.Pending(under, proposals, appliedBytes, new CompletableFuture<>());
        if (pending.bytes() > limits.proposalBytes()) {
            return refused(BSON_OBJECT_TOO_LARGE.because(
                    "The write needs %d bytes in the replication log, but the limit is %d. Write fewer or "
                            + "smaller documents at once.",
                    pending.bytes(), limits.proposalBytes()));
        }
        if (queue.isFull(pending)) {
            return refused(TEMPORARILY_UNAVAILABLE
                    .because("Too many writes are waiting for the disk. Retry later.")
                    .asOverload());
        }
        synchronized (this) {
            if (closed || under.isOver() || leadership.get() != under) {
                return refused(refusal());
            }
            queue.add(pending);
        }
        return pending.outcome();
    }

    private CommandException refusal() {
        return closed
                ? SHUTDOWN_IN_PROGRESS.because("the server is shutting down")
                : NOT_WRITABLE_PRIMARY.because("not primary");
    }

    private static CompletableFuture<ProposalOutcome> refused(CommandException reason) {
        return CompletableFuture.completedFuture(new ProposalOutcome.Refused(reason));
    }

    @Override
    public void watch(Runnable changed) {
        changed.run(); // it leads from the start, to the end
    }

    @Override
    public boolean isAlone() {
        return true;
    }

    @Override
    public int waiting() {
        return queue.size();
    }

    @Override
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    private void run() {
        List<ProposalQueue.Pending> batch = new ArrayList<>();
        boolean last = false;
        while (!last) {
            batch.clear();
            last = queue.take(batch);
            if (!batch.isEmpty()) {
                decide(batch);
            }
        }
    }

    private void decide(List<ProposalQueue.Pending> batch) {
        if (failure != null) {
            fail(batch);
            return;
        }
        List<LogEntry> entries = new ArrayList<>(batch.size());
        LogPosition at = position;
        for (ProposalQueue.Pending pending : batch) {
            for (byte[] proposal : pending.proposals()) {
                at = at.next(pending.under().term());
                entries.add(new LogEntry(at, pending.under().term(), proposal));
            }
        }
        List<Long> results;
        try {
            results = state.apply(entries);
        } catch (RuntimeException | Error e) {
            LogEvent.log(LOG.atError(), 20_000_019, "Storage failed; this member must be restarted", e);
            failure = e;
            Leadership over = leadership.getAndSet(null);
            fail(batch);
            if (over != null) {
                over.end();
            }
            return;
        }
        position = at;
        int from = 0;
        for (ProposalQueue.Pending pending : batch) {
            int to = from + pending.proposals().size();
            pending.outcome()
                    .complete(new ProposalOutcome.Applied(entries.get(to - 1).position(), results.subList(from, to)));
            from = to;
        }
    }

    /** After a failed write nobody knows what is on disk, so these keep no outcome: their leadership is over instead. */
    private void fail(List<ProposalQueue.Pending> batch) {
        for (ProposalQueue.Pending pending : batch) {
            pending.outcome()
                    .completeExceptionally(
                            NOT_WRITABLE_PRIMARY.because("storage failed; the result of the write is unknown"));
        }
    }

    @Override
    public void close() {
        Leadership over;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            over = leadership.getAndSet(null);
            queue.end();
        }
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (over != null) {
            over.end();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
