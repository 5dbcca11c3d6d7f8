package io.ostraka.node.transaction;

import static io.ostraka.node.apply.PreparedTransaction.PART_BYTES;

import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.lock.LockRecord;
import io.ostraka.node.prepared.PreparedRecord;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.WriteUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonInt32;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Builds a participant's writes in two-phase commit. The caller holds the transaction's session. */
@NullMarked
final class PreparedWriter {
    private final Snapshots snapshots;
    private final Clock clock;
    private final SessionWriter sessions;
    private final CollectionWriter collections;

    PreparedWriter(Snapshots snapshots, Clock clock, SessionWriter sessions, CollectionWriter collections) {
        this.snapshots = snapshots;
        this.clock = clock;
        this.sessions = sessions;
        this.collections = collections;
    }

    /** Creates the missing collections. Call it before taking any lock. */
    void createCollections(Operation operation) {
        for (Namespace namespace : PreparedRows.ALL) {
            if (snapshots.catalog().find(namespace).isEmpty()) {
                var _ = collections.createImplicitly(
                        namespace, Operation.ofProcess("transactions", namespace.database(), operation.deadline()));
            }
        }
    }

    /** Stores a transaction with its locks. Throws WriteConflict if one of its documents is in a critical section. */
    void prepare(WriteUnit unit, Transaction transaction, Optional<ShardId> coordinator) {
        checkOwnership(transaction);

        ChangeList changes = unit.changes();
        changes.markPrepareOf(transaction.changes());
        for (Change change : transaction.changes().soFar()) {
            // A read at the commit time, which precedes the commit's application here, must know these flags.
            if (change instanceof Change.OfCatalog(CatalogChange.AddMultikey flags)
                    && snapshots.catalog().byIdent(flags.ident()).isPresent()) {
                changes.catalog(flags);
            }
        }
        RawDocument id = transaction.id().toRaw();
        RawBuilder record = new RawBuilder(2_048)
                .put("_id", id)
                .put("highestIdent", unit.primary().highestIdent())
                .put(
                        PreparedRows.LOCKS,
                        store(
                                unit,
                                id,
                                PreparedRows.LOCKS,
                                LockRecord.of(transaction.locks()).toByteArray()))
                .put(
                        PreparedRows.CHANGES,
                        store(
                                unit,
                                id,
                                PreparedRows.CHANGES,
                                ProposalCodec.encode(
                                        new Proposal(0, transaction.changes().logged()))));
        if (changes.patchedBytes() > 0) {
            record.put(PreparedRows.PATCHED_BYTES, changes.patchedBytes());
        }
        coordinator.ifPresent(shard -> record.put("coordinator", shard.name()));
        record.openDocument("written");
        transaction.written().forEach((namespace, uuid) -> record.put(namespace.toString(), new BsonBinary(uuid)));
        var _ = insertStamped(unit, PreparedRows.PREPARED, record.close(), "prepareTime");
    }

    private static BsonValue store(WriteUnit unit, RawDocument id, String field, byte[] bytes) {
        if (bytes.length <= PART_BYTES) {
            return new BsonBinary(bytes);
        }
        int count = 0;
        for (int from = 0; from < bytes.length; from += PART_BYTES) {
            byte[] part = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PART_BYTES));
            insert(
                    unit,
                    PreparedRows.PARTS,
                    new RawBuilder(part.length + 256)
                            .put("_id", PreparedRows.partId(id, field, count++))
                            .put("b", new BsonBinary(part))
                            .build());
        }
        return new BsonInt32(count);
    }

    private void checkOwnership(Transaction transaction) {
        boolean migrating = transaction.locks().anyShardKey((ident, key) -> {
            Optional<CollectionEntry> known = transaction.snapshot().catalog().byIdent(ident);
            CollectionEntry now =
                    snapshots.catalog().byIdent(ident).or(() -> known).orElseThrow();
            return DocumentOwnership.of(now, known.orElse(now), Optional.of(key)) != DocumentOwnership.OWNED;
        });
        if (migrating) {
            throw ErrorCode.WRITE_CONFLICT.because(
                    "A document in the transaction is being migrated to another shard. Retry the transaction.");
        }
    }

    /** Returns a prepared transaction, or throws NoSuchTransaction. */
    PreparedTransaction find(TransactionId id) {
        return snapshots.prepared().stream()
                .filter(transaction -> transaction.id().equals(id))
                .findFirst()
                .orElseThrow(id::notFound);
    }

    /** Replaces a prepared transaction by its outcome. A commit is applied after its commit time. */
    void decide(WriteUnit unit, TransactionId id, Optional<BsonTimestamp> commitTime) {
        ChangeList changes = unit.changes();
        PreparedTransaction transaction = find(id);
        BsonTimestamp prepareTime = new BsonTimestamp(transaction.time());
        try (Snapshot snapshot = snapshots.open()) {
            PreparedRecord record = PreparedRecord.read(snapshot, transaction);
            commitTime.ifPresent(time -> {
                if (time.compareTo(prepareTime) < 0) {
                    throw ErrorCode.INVALID_OPTIONS.because(
                            "'commitTimestamp' %s must not be less than the 'prepareTimestamp' %s", time, prepareTime);
                }
                changes.addPrepared(record.logged(), record.patchedBytes());
                sessions.commit(unit, id.lsid(), id.number(), Set.of());
                unit.commitNotBefore(new BsonTimestamp(time.getValue() + 1));
            });
            delete(unit, PreparedRows.PREPARED, transaction.record(), record.document());
            for (String field : List.of(PreparedRows.LOCKS, PreparedRows.CHANGES)) {
                record.parts(field).forEach(part -> delete(unit, PreparedRows.PARTS, part.id(), part.document()));
            }
        }
        insert(
                unit,
                PreparedRows.DECIDED,
                new RawBuilder(160)
                        .put("_id", id.toRaw())
                        .put("committed", commitTime.isPresent())
                        .put("at", new BsonDateTime(clock.wallMillis()))
                        .put("time", commitTime.orElse(prepareTime))
                        .build());
    }

    /** Inserts a document whose last field becomes the cluster time of the write. */
    static RecordId insertStamped(WriteUnit unit, Namespace namespace, RawBuilder fields, String timeField) {
        CollectionEntry collection = unit.catalog().get(namespace);
        RawDocument document = fields.put(timeField, new BsonTimestamp(0)).build();
        RecordId record = unit.primary().nextRecord(collection);
        unit.changes().insertStamped(collection, record, document, unit.keys(collection, document));
        return record;
    }

    private static void insert(WriteUnit unit, Namespace namespace, RawDocument document) {
        unit.insertInternal(unit.catalog().get(namespace), document);
    }

    static void delete(WriteUnit unit, Namespace namespace, RecordId record, RawDocument document) {
        unit.deleteInternal(unit.catalog().get(namespace), record, document);
    }
}
