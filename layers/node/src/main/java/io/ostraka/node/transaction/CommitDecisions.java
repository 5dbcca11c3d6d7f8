package io.ostraka.node.transaction;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** A coordinator's replicated commit decisions. Aborts are not stored. Thread-safe. */
@NullMarked
public final class CommitDecisions {
    /** A commit that some of the other participants may not have applied. */
    public record Decision(RecordId record, TransactionId id, List<ShardId> participants, BsonTimestamp time) {
        private static Decision parse(RecordId record, RawDocument stored) {
            return new Decision(
                    record,
                    TransactionId.parse(stored.find("_id").document()),
                    stored.find("participants").value().asArray().stream()
                            .map(name -> new ShardId(name.asString().getValue()))
                            .toList(),
                    stored.find("commitTimestamp").value().asTimestamp());
        }
    }

    /** A transaction's final outcome, and its decision if that is still stored. */
    public record Outcome(boolean committed, Optional<Decision> undelivered) {}

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final Transactions transactions;
    private final TransactionEnds ends;
    private final PreparedWriter writer;

    CommitDecisions(
            WriteUnits units,
            Snapshots snapshots,
            Transactions transactions,
            TransactionEnds ends,
            PreparedWriter writer) {
        this.units = units;
        this.snapshots = snapshots;
        this.transactions = transactions;
        this.ends = ends;
        this.writer = writer;
    }

    /** Returns whether a transaction is open. If so, it no longer expires, and the caller must commit or abort it. */
    public boolean startCommit(TransactionId id) {
        Optional<Transaction> open = transactions.findOpen(id);
        open.ifPresent(Transaction::markCoordinating);
        return open.isPresent();
    }

    /** The value of {@code transactionLifetimeLimitSeconds}. */
    public Duration lifetime() {
        return Duration.ofNanos(transactions.lifetimeNanos());
    }

    /** Returns the time that other shards get to replicate what an internal transaction took from this one. */
    public Duration transferTime(TransactionId id) {
        return Duration.ofNanos(transactions
                .findOpen(id)
                .filter(Transaction::isInternal)
                .map(Transactions::slowTransferNanos)
                .orElse(0L));
    }

    /** Commits this shard's changes and stores the decision in one write, whose cluster time is the commit time. */
    public Decision commit(
            TransactionId id, List<ShardId> participants, BsonTimestamp lastPrepare, Operation operation) {
        writer.createCollections(operation);
        RecordId record;
        try (LockedSession session = new LockedSession(units, id, operation)) {
            Transaction transaction = transactions.findOpen(id).orElseThrow(id::notFound);
            RawBuilder decision = new RawBuilder()
                    .put("_id", id.toRaw())
                    .put(
                            "participants",
                            new BsonArray(participants.stream()
                                    .map(shard -> new BsonString(shard.name()))
                                    .toList()));
            record = PreparedWriter.insertStamped(
                    transaction.unit(), PreparedRows.COORDINATORS, decision, "commitTimestamp");
            session.unit().commitNotBefore(lastPrepare);
            ends.commitChanges(session, transaction);
        }
        try (Snapshot snapshot = snapshots.open()) {
            return read(snapshot, record)
                    .map(stored -> Decision.parse(record, stored))
                    .filter(decision -> decision.id().equals(id))
                    .orElseThrow(id::notFound);
        }
    }

    /** Returns a transaction's outcome, after making sure that it can no longer change. */
    public Outcome abortUnlessCommitted(TransactionId id, Operation operation) {
        try (LockedSession session = new LockedSession(units, id, operation);
                Snapshot snapshot = snapshots.open()) {
            if (session.prepared().isPresent()) {
                throw ErrorCode.PREPARED_TRANSACTION_IN_PROGRESS.because(
                        "Another shard coordinates this transaction. Use its latest recoveryToken.");
            }
            Optional<Decision> decision = PreparedRows.find(snapshot, PreparedRows.COORDINATORS, id.toRaw())
                    .map(found -> Decision.parse(found.id(), found.document()));
            if (decision.isPresent() || transactions.isCommitted(id)) {
                return new Outcome(true, decision);
            }
            transactions.findOpen(id).ifPresent(transaction -> transactions.end(transaction, false));
            session.confirmLeadership();
            return new Outcome(false, Optional.empty());
        }
    }

    public List<Decision> all() {
        List<Decision> all = new ArrayList<>();
        try (Snapshot snapshot = snapshots.open()) {
            snapshot.find(PreparedRows.COORDINATORS).ifPresent(collection -> {
                try (RecordCursor rows = snapshot.stored(collection).scan()) {
                    while (rows.next()) {
                        all.add(Decision.parse(rows.id(), rows.document()));
                    }
                }
            });
        }
        return all;
    }

    /** Deletes decisions that all participants have applied. One caller at a time, with an operation that ends with its term. */
    public void delete(List<Decision> decisions, Operation operation) {
        for (int from = 0; from < decisions.size(); from += WriteLimits.PROPOSAL_DOCUMENTS) {
            try (WriteUnit unit = units.begin()) {
                operation.checkAlive();
                Snapshot snapshot = unit.snapshot();
                for (Decision decision :
                        decisions.subList(from, Math.min(decisions.size(), from + WriteLimits.PROPOSAL_DOCUMENTS))) {
                    read(snapshot, decision.record())
                            .ifPresent(stored ->
                                    PreparedWriter.delete(unit, PreparedRows.COORDINATORS, decision.record(), stored));
                }
                unit.commit(operation);
            }
        }
    }

    private static Optional<RawDocument> read(Snapshot snapshot, RecordId record) {
        return snapshot.document(snapshot.catalog().get(PreparedRows.COORDINATORS), record);
    }
}
