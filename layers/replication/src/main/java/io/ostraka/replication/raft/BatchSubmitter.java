package io.ostraka.replication.raft;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.ProposalQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes proposals from the queue in batches, and submits them to Ratis as log entries. Thread-safe. */
@NullMarked
final class BatchSubmitter implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(BatchSubmitter.class);

    private final RatisClient client;
    private final ProposalQueue queue;
    private final Fates fates;
    private final SendWindow window;
    private final long origin;
    private final Supplier<CommandException> notPrimary;
    private final AtomicLong batches = new AtomicLong();

    /** {@code origin} distinguishes this process's batches from all others. */
    BatchSubmitter(
            RatisClient client,
            ProposalQueue queue,
            Fates fates,
            SendWindow window,
            long origin,
            Supplier<CommandException> notPrimary) {
        this.client = client;
        this.queue = queue;
        this.fates = fates;
        this.window = window;
        this.origin = origin;
        this.notPrimary = notPrimary;
    }

    @Override
    public void run() {
        for (boolean last = false; !last; ) {
            // Proposals that arrive while the log is busy join this batch.
            window.await();
            List<ProposalQueue.Pending> batch = new ArrayList<>();
            last = queue.take(batch);
            long term = 0;
            long growthBytes = 0;
            List<byte[]> proposals = new ArrayList<>();
            List<Fates.Waiter> waiters = new ArrayList<>();
            for (ProposalQueue.Pending pending : batch) {
                if (pending.under().isOver()) {
                    pending.outcome().complete(new ProposalOutcome.Refused(notPrimary.get()));
                    continue;
                }
                term = waiters.isEmpty() ? pending.under().term() : term;
                growthBytes += pending.growthBytes();
                proposals.addAll(pending.proposals());
                waiters.add(
                        new Fates.Waiter(pending.outcome(), pending.proposals().size()));
            }
            if (!waiters.isEmpty()) {
                submit(term, proposals, waiters, growthBytes);
            }
        }
    }

    void submit(long term, List<byte[]> proposals, List<Fates.Waiter> waiters, long growthBytes) {
        long number = RaftEntry.numberOf(batches.incrementAndGet(), growthBytes);
        List<RaftEntry> entries = RaftEntry.of(term, origin, number, proposals, RaftConfig.PART_BYTES);
        RaftEntry.Batch batch = entries.getFirst().batch();
        fates.add(batch, term, waiters);
        for (RaftEntry entry : entries) {
            int size = entry.body().length;
            window.await();
            window.sent(size);
            var _ = client.append(entry).whenComplete((_, failure) -> {
                window.ended(size);
                if (entries.size() == 1
                        && failure != null
                        && JavaUtils.unwrapCompletionException(failure) instanceof ResourceUnavailableException) {
                    fates.refused(
                            batch,
                            ErrorCode.TEMPORARILY_UNAVAILABLE
                                    .because("the replica set is too busy; try again")
                                    .asOverload());
                } else if (failure != null) {
                    // A majority may still have the batch, so its outcome stays open.
                    LOG.debug("Ratis did not confirm a batch", failure);
                }
            });
        }
    }
}
