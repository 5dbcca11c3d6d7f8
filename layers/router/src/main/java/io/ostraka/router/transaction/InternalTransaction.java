package io.ostraka.router.transaction;

import io.ostraka.command.transaction.StatementBatch;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** One attempt of a {@link TransactionRunner}. Closing it without a commit aborts it. */
@NullMarked
public final class InternalTransaction implements AutoCloseable {
    private final RoutedTransactions registry;
    private final RoutedTransaction transaction;
    private final Operation operation;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    InternalTransaction(RoutedTransactions registry, RoutedTransaction transaction, Operation operation) {
        this.registry = registry;
        this.transaction = transaction;
        this.operation = operation;
    }

    /** The operation under which to send the statements. */
    public Operation operation() {
        return operation;
    }

    /** Keeps the transaction from expiring during a slow transfer, until it is closed. */
    public void keepAlive() {
        registry.committer().keepAlive(transaction, closed);
    }

    /** Declares that several shards will lock existing documents at once. Queuing for those locks could deadlock. */
    public void markLocksInParallel() {
        transaction.markLocksInParallel();
    }

    /** Declares a {@link StatementBatch}, with the steps of each shard's statements. */
    public void markBatch(boolean ordered, Map<ShardId, List<Integer>> steps) {
        transaction.markBatch(ordered, steps);
    }

    /** Commits with the client's write concern. After an error the outcome is unknown, unless {@link #isAborted}. */
    RawDocument commit() {
        return registry.committer().commit(transaction, operation);
    }

    boolean isAborted() {
        return transaction.state() == RoutedTransaction.State.ABORTED;
    }

    @Override
    public void close() {
        closed.complete(true);
        registry.committer().abortImplicitly(transaction, "abort");
        registry.releaseInternal(transaction);
    }
}
