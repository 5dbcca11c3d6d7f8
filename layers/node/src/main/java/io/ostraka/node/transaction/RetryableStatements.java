package io.ostraka.node.transaction;

import io.ostraka.command.transaction.ParticipantOptions;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.session.HeldSession;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.write.ChangeList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores the results of a client's retryable write in the internal transaction that carries it out. The transaction
 * holds the client's session until it ends, so a retry waits for its outcome. One thread, one command.
 */
@NullMarked
final class RetryableStatements implements AutoCloseable {
    private final Transaction transaction;
    private final Operation operation;
    private final HeldSession session;
    private @Nullable Namespace changed;

    /** Throws WriteConflict if a statement has already run. The router then requests its result without a transaction. */
    RetryableStatements(SessionWriter sessions, Transaction transaction, Operation operation) {
        this.transaction = transaction;
        this.operation = operation;

        List<Integer> statements = operation.options().stmtIds();
        session = transaction
                .routing()
                .flatMap(ParticipantOptions::retryableWrite)
                .filter(_ -> !statements.isEmpty())
                .map(write -> sessions.holdInTransaction(transaction.unit(), write, operation))
                .orElse(HeldSession.NONE);
        if (session.isRetryable() && session.hasRunAny(statements)) {
            session.close();
            throw ErrorCode.WRITE_CONFLICT.because("An earlier attempt of this retryable write has run");
        }
    }

    /** Records nothing. */
    RetryableStatements(Transaction transaction, Operation operation) {
        this.transaction = transaction;
        this.operation = operation;
        session = HeldSession.NONE;
    }

    /** Attributes the following changes to the statement at a position. */
    void begin(int position) {
        if (session.isRetryable()) {
            transaction
                    .changes()
                    .setStatement(session.statement(operation.options().statement(position)));
        }
    }

    /** Notes the result of a statement that has changed a collection. */
    void record(int position, Namespace namespace, Supplier<RawDocument> result) {
        if (session.isRetryable()) {
            session.recordResult(operation.options().statement(position), result.get());
            changed = namespace;
        }
    }

    /** Notes a statement that has changed nothing. Its result is stored only if another statement makes a change. */
    void recordIdle(int position, Supplier<RawDocument> result) {
        if (session.isRetryable()) {
            session.idle(operation.options().statement(position), result.get());
        }
    }

    /** Adds the session record to the transaction. */
    void store() {
        if (changed == null) {
            return;
        }
        CollectionEntry collection = transaction.snapshot().catalog().get(changed);
        ChangeList changes = transaction.changes();
        // An upsert locks no document in the range of its filter.
        if ((changes.isEmpty() || !operation.command().equals("insert"))
                && !transaction.unit().excludeMigrations(collection, operation)) {
            throw ErrorCode.WRITE_CONFLICT.because("A range of %s is being migrated", collection.namespace());
        }
        if (changes.isEmpty()) {
            // A migration copies a result only if it has an oplog entry.
            changes.noop(
                    collection.namespace(),
                    Optional.of(collection.uuid()),
                    new BsonDocument("msg", new BsonString("upserted on another shard")));
        }
        int from = changes.soFar().size();
        session.addTo(transaction.unit(), collection.uuid());
        for (Change change : changes.soFar().subList(from, changes.soFar().size())) {
            // A new primary learns from the locks which record IDs a prepared transaction has taken.
            if (change instanceof Change.PutRecord put) {
                lock(put.collection(), put.id());
            }
        }
    }

    private void lock(int collection, RecordId id) {
        if (!transaction.locks().tryDocument(collection, id, Optional.empty())) {
            throw ErrorCode.WRITE_CONFLICT.because("The session record is locked by another operation");
        }
    }

    @Override
    public void close() {
        session.close();
    }
}
