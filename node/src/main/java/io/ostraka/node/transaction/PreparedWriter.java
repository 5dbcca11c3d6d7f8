package io.ostraka.node.transaction;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.WRITE_CONFLICT;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.lock.LockRecord;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.prepared.PreparedRecord;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonTimestamp;

/**
 * Evaluates one shard's part of a commit in two phases. What is prepared survives its leader: changes and locks are rows, and
 * only a decision ends it. The caller holds the session.
 */
public final class PreparedWriter {
    private final WriteParts parts;

    public PreparedWriter(WriteParts parts) {
        this.parts = parts;
    }

    /** Makes the collections where they are missing. Before any lock. */
    void makeCollections(Operation operation) {
        for (Namespace namespace : PreparedRows.ALL) {
            if (parts.views().catalog().find(namespace).isEmpty()) {
                Operation own = Operation.ofProcess("transactions", namespace.database(), operation.deadline());
                boolean unused = new CollectionWriter(parts).createImplicitly(namespace, own);
            }
        }
    }

    /**
     * What stores a transaction with its locks.
     *
     * @throws io.ostraka.core.error.CommandException 112 where a document of it is being handed over to another shard
     */
    ChangeList preparing(Term term, Transaction transaction) {
        checkPlacement(transaction);
        ChangeList changes = parts.changes();
        PreparedChanges.add(parts, term, transaction, LockRecord.of(transaction.locks()), changes);
        return changes;
    }

    /** A move that blocks a range would have to step back for it. */
    private void checkPlacement(Transaction transaction) {
        boolean leaves = transaction.locks().anyShardKey((ident, key) -> {
            Optional<CollectionEntry> known = transaction.view().catalog().byIdent(ident);
            CollectionEntry now =
                    parts.views().catalog().byIdent(ident).or(() -> known).orElseThrow();
            return DocumentOwnership.of(now, known.orElse(now), Optional.of(key)) != DocumentOwnership.OWNED;
        });
        if (leaves) {
            throw WRITE_CONFLICT.because(
                    "A document in the transaction is being migrated to another shard. Retry the transaction.");
        }
    }

    /** The time of a transaction's preparation. */
    BsonTimestamp time(PreparedLocks.Held held) {
        try (View view = parts.views().open()) {
            return record(view, held).time();
        }
    }

    private static PreparedRecord record(View view, PreparedLocks.Held held) {
        return PreparedRows.undecided(view, held.lsid(), held.number())
                .orElseThrow(() -> NO_SUCH_TRANSACTION.because("The transaction has already committed or aborted"));
    }

    /**
     * What applies a prepared one, at this cluster time or later.
     *
     * @throws io.ostraka.core.error.CommandException 72 for a time before its preparation
     */
    ChangeList committing(Term term, PreparedLocks.Held held, BsonTimestamp time) {
        ChangeList changes = parts.changes();
        try (View view = parts.views().open()) {
            PreparedRecord record = record(view, held);
            if (Long.compareUnsigned(time.getValue(), record.time().getValue()) < 0) {
                throw INVALID_OPTIONS.because(
                        "'commitTimestamp' %s must not be less than the 'prepareTimestamp' %s", time, record.time());
            }
            changes.again(PreparedRows.changes(view, record));
            Set<UUID> collections = Set.copyOf(record.written().values());
            new SessionWriter(parts).commit(term, held.lsid(), held.number(), collections, changes);
            PreparedChanges.decide(parts, term, view, record, new PreparedRows.Decision(true, time), changes);
        }
        parts.proposer().atLeast(time);
        return changes;
    }

    /**
     * Forgets some decisions that were made before a wall time.
     *
     * @return how many; 0 when there are no more
     */
    public int forgetDecisions(long before, Operation operation) {
        ChangeList changes = parts.changes();
        int forgotten;
        try (View view = parts.views().open()) {
            forgotten = PreparedChanges.forget(parts, view, before, changes);
        }
        parts.proposer().propose(parts.terms().current().locks().begin(), changes, operation);
        return forgotten;
    }

    /** What forgets a prepared one. */
    ChangeList aborting(Term term, PreparedLocks.Held held) {
        ChangeList changes = parts.changes();
        try (View view = parts.views().open()) {
            PreparedRecord record = record(view, held);
            PreparedChanges.decide(parts, term, view, record, new PreparedRows.Decision(false, record.time()), changes);
        }
        return changes;
    }
}
