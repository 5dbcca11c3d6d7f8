package io.ostraka.replication;

import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SharedCounter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Proposals on their way to the log, from many threads to one that takes them in batches. */
public final class ProposalQueue {
    private static final Logger LOG = LoggerFactory.getLogger(ProposalQueue.class);
    private static final SharedCounter QUEUED_BYTES = new SharedCounter();

    /** What lies in the queue. */
    public sealed interface Item {
        /** No more will come. */
        record Last() implements Item {}
    }

    /**
     * Proposals that wait, to be decided together.
     *
     * @param outcome completed when the proposals are applied or rejected
     */
    public record Pending(
            Leadership under, List<byte[]> proposals, long appliedBytes, CompletableFuture<ProposalOutcome> outcome)
            implements Item {
        /** Their size in the log or when applied, whichever is more. */
        public int bytes() {
            return Math.clamp(appliedBytes, loggedBytes(), Integer.MAX_VALUE);
        }

        /** Returns how much larger the proposals are when applied than in the log. */
        public int growthBytes() {
            return bytes() - loggedBytes();
        }

        private int loggedBytes() {
            int bytes = 0;
            for (byte[] proposal : proposals) {
                bytes += proposal.length;
            }
            return bytes;
        }
    }

    private final LinkedBlockingQueue<Item> queue = new LinkedBlockingQueue<>();
    private final ReplicationLimits limits;

    /** Requests reserve memory for their proposals, but a proposal can outlive a request that timed out. */
    private final SharedCounter.Part queuedBytes = QUEUED_BYTES.newPart();

    public ProposalQueue(ReplicationLimits limits) {
        this.limits = limits;
    }

    public int size() {
        return queue.size();
    }

    /** Whether no more may wait. */
    public boolean isFull(Pending next) {
        return queue.size() >= limits.waitingProposals()
                || (queuedBytes.get() > 0
                        && !queuedBytes.allows(
                                queuedBytes.get() + next.bytes(),
                                Math.max(8L * limits.batchBytes(), HeapShare.QUEUED_PROPOSALS.bytes())));
    }

    public void add(Pending pending) {
        queuedBytes.add(pending.bytes());
        queue.add(pending);
    }

    /** Ends the taking thread's work once it has what was added before. */
    public void end() {
        queue.add(new Item.Last());
    }

    /**
     * Waits for one proposal and takes what came with it, as far as one batch may hold.
     *
     * @return true if no more will come
     */
    public boolean take(List<Pending> batch) {
        int bytes = 0;
        Item next = waitForOne();
        while (next instanceof Pending pending) {
            batch.add(pending);
            bytes += pending.bytes();
            boolean full = batch.size() >= limits.batchProposals()
                    || queue.peek() instanceof Pending following && bytes + following.bytes() > limits.batchBytes();
            next = full ? null : queue.poll();
        }
        queuedBytes.add(-bytes);
        return next instanceof Item.Last;
    }

    private Item waitForOne() {
        while (true) {
            try {
                return queue.take();
            } catch (InterruptedException e) {
                // Only end() ends the taking thread; what was proposed gets its outcome.
                LOG.debug("an interrupt of the thread that takes proposals is ignored", e);
            }
        }
    }
}
