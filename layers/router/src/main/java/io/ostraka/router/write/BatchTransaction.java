package io.ostraka.router.write;

import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.transaction.InternalTransaction;
import io.ostraka.router.transaction.TransactionRunner.Committed;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a window of a batch, and writes its global index entries, in one internal transaction. After a failure it names the statement
 * to blame, which the caller sends again on its own. Single use.
 */
@NullMarked
final class BatchTransaction {
    private static final int NONE = Integer.MAX_VALUE;

    /** The statements that one shard has run, and its reply. */
    record Part(ShardId shard, List<Integer> indexes, ShardWriteReply reply) {}

    /**
     * A committed window.
     *
     * @param stoppedAt the first statement that a shard has not run, because the transaction grew too large or too slow
     */
    record Written(List<Part> parts, ShardWriteReply commit, int stoppedAt) {}

    private final ClusterServices services;
    private final Routing routing;
    private final BatchWindow window;
    private final boolean inserts;
    private final boolean ordered;
    private final Operation operation;
    private final List<Part> parts = new ArrayList<>();
    private final List<EntryWriter.Duplicate> duplicates = new ArrayList<>();
    private int failedAt;
    private int stoppedAt = NONE;

    BatchTransaction(
            ClusterServices services,
            Routing routing,
            BatchWindow window,
            boolean inserts,
            boolean ordered,
            Operation operation) {
        this.services = services;
        this.routing = routing;
        this.window = window;
        this.inserts = inserts;
        this.ordered = ordered;
        this.operation = operation;
        failedAt = window.routes().firstKey();
    }

    /**
     * Returns empty if nothing was written.
     *
     * @param requests builds the request for a shard's statements
     * @throws CommandException if the outcome is unknown
     */
    Optional<Written> run(Function<ShardBatch, ShardRequest> requests) {
        var outcome = services.gather().transactions().runner(operation).runOnce(each -> write(each, requests));
        return outcome instanceof Committed<List<Part>>(var written, var reply)
                ? Optional.of(new Written(written, ShardWriteReply.parse(reply), stoppedAt))
                : Optional.empty();
    }

    /** After an abort: the statement before which the next attempt must end. That is the first one if none is to blame. */
    int failedAt() {
        return failedAt;
    }

    /** After an abort: the final errors of statements that an unordered batch can leave out of its next attempt. */
    List<EntryWriter.Duplicate> duplicates() {
        return duplicates;
    }

    private List<Part> write(InternalTransaction transaction, Function<ShardBatch, ShardRequest> requests) {
        List<ShardBatch> batches = window.batches();
        transaction.markBatch(ordered, inserts ? Map.of() : window.steps());
        if (batches.size() > 1) {
            transaction.markLocksInParallel();
        }
        List<ShardRequest> sent = new ArrayList<>();
        for (ShardBatch batch : batches) {
            sent.add(window.fence(requests.apply(batch)));
        }
        List<ShardAnswer> answers =
                services.gather().ask(routing.namespace().database(), sent, transaction.operation());
        int failure = NONE;
        for (int i = 0; i < batches.size(); i++) {
            failure = Math.min(failure, take(batches.get(i), answers.get(i)));
        }
        if (ordered && parts.stream().anyMatch(part -> part.indexes().getLast() > stoppedAt)) {
            failure = Math.min(failure, stoppedAt);
        }
        if (failure == NONE) {
            failure = writeEntries(transaction.operation());
        }
        if (failure != NONE || !duplicates.isEmpty()) {
            failedAt = failure;
            throw ErrorCode.OPERATION_FAILED.because("A statement of the batch has failed");
        }
        return parts;
    }

    /** Takes a shard's answer, and returns the statement that keeps the transaction from committing. */
    private int take(ShardBatch batch, ShardAnswer answer) {
        List<Integer> sent = batch.indexes();
        if (!(answer instanceof ShardAnswer.Done done)) {
            return sent.getFirst();
        }
        ShardWriteReply reply = ShardWriteReply.parse(done.reply());
        ParticipantReply status = reply.participant().orElseThrow();
        if (!status.batched() && !reply.errors().isEmpty()) {
            return sent.get(reply.errors().getLast().position());
        }
        List<Integer> run = sent.subList(0, reply.processed().orElse(sent.size()));
        if (status.relocated().isPresent()) {
            return run.getLast();
        }
        // A located document can have moved since, and the reply does not say which one.
        boolean missed = window.isLocated() && reply.matched() + reply.errors().size() < run.size();
        // A shard that ignores the batch option stores the result of only one update or delete for a retry.
        if (missed || (!status.batched() && !inserts)) {
            return sent.getFirst();
        }
        if (run.size() < sent.size()) {
            stoppedAt = Math.min(stoppedAt, sent.get(run.size()));
        }
        parts.add(new Part(batch.shard(), run, reply));
        return NONE;
    }

    /**
     * Returns the first statement with a duplicate that is not certain. It is certain if the statement inserts a document whose key
     * was stored before this transaction, because no other failure in the window can change that. A located upsert may instead have
     * lost a race against a document that it matches.
     */
    private int writeEntries(Operation transaction) {
        EntryWriter entries = new EntryWriter(services, routing.namespace(), transaction);
        Set<Integer> upserted = new HashSet<>();
        for (Part part : parts) {
            entries.add(part.reply(), part.indexes()::get);
            for (ShardWriteReply.Upsert upsert : part.reply().upserts()) {
                upserted.add(part.indexes().get(upsert.position()));
            }
        }
        Optional<EntryWriter.Duplicate> first = entries.apply();
        if (first.isEmpty() || ordered || window.isLocated()) {
            return first.map(EntryWriter.Duplicate::statement).orElse(NONE);
        }
        Set<Integer> sharingKeys = entries.statementsThatRepeatKeys();
        for (EntryWriter.Duplicate duplicate : entries.duplicates()) {
            int statement = duplicate.statement();
            if (sharingKeys.contains(statement) || !(inserts || upserted.contains(statement))) {
                return statement;
            }
            duplicates.add(duplicate);
        }
        return NONE;
    }
}
