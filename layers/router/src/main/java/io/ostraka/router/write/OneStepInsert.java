package io.ostraka.router.write;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.transaction.OneStepCommit;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.transaction.RoutedTransaction;
import io.ostraka.router.transaction.RoutedTransactions;
import io.ostraka.router.write.BatchTransaction.Written;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Inserts one document and its entry in an ID index with a single request to the document's shard; see {@link OneStepCommit}. */
@NullMarked
record OneStepInsert(ClusterServices services, Routing routing, Operation operation) {
    /** The user errors that can end a request after its commit has begun. */
    private static final Set<ErrorCode> INTERRUPTIONS =
            Set.of(ErrorCode.MAX_TIME_MS_EXPIRED, ErrorCode.INTERRUPTED, ErrorCode.CLIENT_DISCONNECT);

    /**
     * Returns empty if the caller must insert the document in another way, which also reports any error.
     *
     * @throws CommandException if the outcome is unknown
     */
    Optional<Written> insert(ShardBatch batch) {
        return plan(batch).flatMap(commit -> send(batch, commit));
    }

    private Optional<OneStepCommit> plan(ShardBatch batch) {
        List<GlobalIndex> indexes = routing.table().orElseThrow().head().globalIndexes();
        RawCursor id = batch.first().find("_id");
        if (indexes.size() != 1
                || !indexes.getFirst().isIdIndex()
                || !IdHash.isChosen(id)
                || routing.defaultCollation().isPresent()
                || !needsOnlyMajority()) {
            return Optional.empty();
        }
        GlobalIndex index = indexes.getFirst();
        return services.cache()
                .ifCached(index.entries())
                .flatMap(Routing::table)
                .map(table -> {
                    GlobalIndexEntry entry =
                            index.idHash().orElseThrow().entry(Collation.SIMPLE.key(id), false, () -> new byte[0]);
                    ShardId owner = table.ownerOf(table.key().keyOf(entry.toRaw()));
                    return new OneStepCommit(
                            index.entries(),
                            Optional.of(owner).filter(shard -> !shard.equals(batch.shard())),
                            table.versionOf(owner).toRaw());
                });
    }

    /** Every commit reaches a majority's disks, and this one waits for nothing else. */
    private boolean needsOnlyMajority() {
        BsonValue members = operation
                .options()
                .writeConcern()
                .map(concern -> concern.get("w"))
                .orElse(null);
        return members == null
                || members.equals(new BsonString("majority"))
                || (members instanceof BsonNumber count && count.longValue() <= 1);
    }

    private Optional<Written> send(ShardBatch batch, OneStepCommit commit) {
        RoutedTransactions transactions = services.gather().transactions();
        TransactionId id = transactions.startOneStep();
        boolean retryable = operation.options().txnNumber().isPresent();
        ShardRequest plain = batch.request("documents", routing, operation);
        RawDocument insert = commit.addTo(
                RoutedTransaction.withoutSession(plain.command()),
                id,
                retryable ? Optional.of(TransactionId.of(operation)) : Optional.empty());
        ShardAnswer answer = services.gather()
                .write(
                        routing.namespace().database(),
                        List.of(new ShardRequest(batch.shard(), insert, plain.sequences(), false)),
                        operation)
                .getFirst();
        if (answer instanceof ShardAnswer.Failed failed) {
            CommandException error = failed.error();
            boolean aborted = error.isOverload()
                    || (error.code().kind() == ErrorCode.Kind.USER && !INTERRUPTIONS.contains(error.code()))
                    || StaleRetry.isStale(error)
                    || (RetryLabels.isTransient(error.code()) && !RetryLabels.isRetryable(error.code()));
            // The session record keeps a retryable write from being applied twice.
            if (aborted || retryable) {
                return Optional.empty();
            }
            throw error;
        }
        transactions.releaseOneStep(id);
        ShardWriteReply reply = ShardWriteReply.parse(answer.replyOrThrow());
        if (reply.matched() != 1) {
            return Optional.empty();
        }
        List<BatchTransaction.Part> parts = List.of(new BatchTransaction.Part(batch.shard(), batch.indexes(), reply));
        return Optional.of(new Written(parts, ShardWriteReply.parse(RawDocument.EMPTY), Integer.MAX_VALUE));
    }
}
