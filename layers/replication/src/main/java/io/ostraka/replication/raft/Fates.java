package io.ostraka.replication.raft;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;

import io.ostraka.core.error.CommandException;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalOutcome;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The batches this member has submitted and that have no outcome yet. Entries of the log are in order of their terms, so
 * one that has not come when an entry of a later term is applied will never come.
 */
final class Fates {
    /** The waiter for consecutive proposals of a batch. */
    record Waiter(CompletableFuture<ProposalOutcome> outcome, int proposals) {}

    private record Waiting(long term, List<Waiter> waiters) {
        List<CompletableFuture<ProposalOutcome>> proposals() {
            return waiters.stream().map(Waiter::outcome).toList();
        }
    }

    private final Map<RaftEntry.Batch, Waiting> waiting = new LinkedHashMap<>();
    private long reached;

    synchronized int size() {
        return waiting.values().stream().mapToInt(each -> each.waiters().size()).sum();
    }

    synchronized void add(RaftEntry.Batch batch, long term, List<Waiter> waiters) {
        waiting.put(batch, new Waiting(term, List.copyOf(waiters)));
    }

    void applied(RaftEntry.Batch batch, LogPosition position, List<Long> results) {
        int from = 0;
        for (Waiter waiter : remove(batch)) {
            int to = from + waiter.proposals();
            waiter.outcome().complete(new ProposalOutcome.Applied(position, results.subList(from, to)));
            from = to;
        }
    }

    void voided(RaftEntry.Batch batch) {
        end(batch, new ProposalOutcome.Discarded());
    }

    void refused(RaftEntry.Batch batch, CommandException reason) {
        end(batch, new ProposalOutcome.Refused(reason));
    }

    private void end(RaftEntry.Batch batch, ProposalOutcome outcome) {
        remove(batch).forEach(waiter -> waiter.outcome().complete(outcome));
    }

    private synchronized List<Waiter> remove(RaftEntry.Batch batch) {
        Waiting ended = waiting.remove(batch);
        return ended == null ? List.of() : ended.waiters();
    }

    /** An entry of this term was applied: what waits of earlier ones is void. */
    void reached(long term) {
        List<CompletableFuture<ProposalOutcome>> ended = new ArrayList<>();
        synchronized (this) {
            if (term <= reached) {
                return;
            }
            reached = term;
            for (Iterator<Waiting> all = waiting.values().iterator(); all.hasNext(); ) {
                Waiting each = all.next();
                if (each.term() < term) {
                    ended.addAll(each.proposals());
                    all.remove();
                }
            }
        }
        ended.forEach(proposal -> proposal.complete(new ProposalOutcome.Discarded()));
    }

    /** Nobody here can tell any more: the state was replaced, or this member stops. */
    void unknown(String why) {
        List<Waiting> all;
        synchronized (this) {
            all = List.copyOf(waiting.values());
            waiting.clear();
        }
        CommandException reason =
                INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because("the result of the write is unknown: %s", why);
        all.forEach(each -> each.proposals().forEach(proposal -> proposal.completeExceptionally(reason)));
    }
}
