package io.ostraka.node.transaction;

import io.ostraka.core.operation.Operation;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.DocumentPreparer;
import io.ostraka.node.write.WriteChecks;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Provides the writer for a statement that runs in a transaction. Thread-safe. */
@NullMarked
public final class TransactionWriters {
    private final Transactions transactions;
    private final Snapshots snapshots;
    private final WriteChecks checks;
    private final DocumentPreparer defaultPreparer;
    private final CollectionWriter collections;
    private final SessionWriter sessions;

    public TransactionWriters(
            Transactions transactions,
            Snapshots snapshots,
            WriteChecks checks,
            DocumentPreparer defaultPreparer,
            CollectionWriter collections,
            SessionWriter sessions) {
        this.transactions = transactions;
        this.snapshots = snapshots;
        this.checks = checks;
        this.defaultPreparer = defaultPreparer;
        this.collections = collections;
        this.sessions = sessions;
    }

    /** Returns empty if the operation is not in a transaction. */
    public Optional<TransactionWriter> of(Operation operation) {
        return of(operation, defaultPreparer);
    }

    /** Returns the writer for a statement that may bypass validation. */
    public Optional<TransactionWriter> of(Operation operation, DocumentPreparer preparer) {
        return transactions
                .of(operation)
                .map(transaction -> new TransactionWriter(
                        snapshots, checks, preparer, collections, sessions, transaction, operation));
    }
}
