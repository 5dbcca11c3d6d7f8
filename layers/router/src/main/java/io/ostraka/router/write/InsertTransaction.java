package io.ostraka.router.write;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.transaction.TransactionRunner.Committed;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Inserts consecutive documents of a batch, and their global index entries, in one internal transaction. It reports no errors:
 * the caller sends the document that failed again on its own. Single use.
 */
@NullMarked
final class InsertTransaction {
    /** The number of documents inserted, and the commit's reply. */
    record Inserted(int count, Set<ShardId> shards, ShardWriteReply reply) {}

    private final ClusterServices services;
    private final Routing routing;
    private final List<ShardBatch> batches;
    private final Operation operation;
    private int failedAt;

    /** Takes one batch per shard, of which the first has the first document. */
    InsertTransaction(ClusterServices services, Routing routing, List<ShardBatch> batches, Operation operation) {
        this.services = services;
        this.routing = routing;
        this.batches = batches;
        this.operation = operation;
        failedAt = batches.getFirst().indexes().getFirst();
    }

    /**
     * Returns empty if nothing was inserted.
     *
     * @throws CommandException if the outcome is unknown
     */
    Optional<Inserted> run() {
        var outcome = services.gather().transactions().runner(operation).runOnce(each -> insert(each.operation()));
        return outcome instanceof Committed<Integer>(var count, var reply)
                ? Optional.of(new Inserted(
                        count,
                        batches.stream().map(ShardBatch::shard).collect(Collectors.toSet()),
                        ShardWriteReply.parse(reply)))
                : Optional.empty();
    }

    /** After an abort: the index of the first document that failed, or of the first one if none is to blame. */
    int failedAt() {
        return failedAt;
    }

    private int insert(Operation transaction) {
        List<ShardRequest> requests = batches.stream()
                .map(batch -> batch.request("documents", routing, operation))
                .toList();
        List<ShardAnswer> answers = services.gather().ask(routing.namespace().database(), requests, transaction);
        EntryWriter entries = new EntryWriter(services, routing.namespace(), transaction);
        int count = 0;
        int firstFailure = Integer.MAX_VALUE;
        for (int i = 0; i < batches.size(); i++) {
            List<Integer> indexes = batches.get(i).indexes();
            int inserted = 0;
            if (answers.get(i) instanceof ShardAnswer.Done done) {
                ShardWriteReply reply = ShardWriteReply.parse(done.reply());
                entries.add(reply, indexes::get);
                inserted = (int) reply.matched();
            }
            if (inserted < indexes.size()) {
                firstFailure = Math.min(firstFailure, indexes.get(inserted));
            }
            count += inserted;
        }
        if (firstFailure == Integer.MAX_VALUE) {
            firstFailure = entries.apply().map(EntryWriter.Duplicate::statement).orElse(firstFailure);
        }
        if (firstFailure != Integer.MAX_VALUE) {
            failedAt = firstFailure;
            throw ErrorCode.OPERATION_FAILED.because("Document %d of the batch was not inserted", failedAt);
        }
        return count;
    }
}
