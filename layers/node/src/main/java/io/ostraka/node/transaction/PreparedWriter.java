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
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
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
public final class PreparedWriter {
    private final WriteParts parts;
    /** Lets the next batch of expired outcomes skip the tombstones of the previous ones. */
    private Optional<byte[]> resumeKey = Optional.empty();

    public PreparedWriter(WriteParts parts) {
        this.parts = parts;
    }

    /** Creates the missing collections. Call it before taking any lock. */
    void createCollections(Operation operation) {
        for (Namespace namespace : PreparedRows.ALL) {
            if (parts.views().catalog().find(namespace).isEmpty()) {
                var _ = new CollectionWriter(parts)
                        .createImplicitly(
                                namespace,
                                Operation.ofProcess("transactions", namespace.database(), operation.deadline()));
            }
        }
    }

    /** Stores a transaction with its locks. Throws WriteConflict if one of its documents is in a critical section. */
    ChangeList prepare(Transaction transaction, Optional<ShardId> coordinator) {
        checkOwnership(transaction);
        Term term = transaction.term();
        ChangeList changes = parts.changes();
        changes.carries(transaction.changes());
        for (Change change : transaction.changes().soFar()) {
            // A read at the commit time, which precedes the commit's application here, must know these flags.
            if (change instanceof Change.OfCatalog(CatalogChange.AddMultikey flags)
                    && parts.views().catalog().byIdent(flags.ident()).isPresent()) {
                changes.catalog(flags);
            }
        }
        RawDocument id = transaction.id().toRaw();
        RawBuilder record = new RawBuilder(2_048)
                .put("_id", id)
                .put("highestIdent", term.highestIdent())
                .put(
                        PreparedRows.LOCKS,
                        store(
                                term,
                                id,
                                PreparedRows.LOCKS,
                                LockRecord.of(transaction.locks()).toByteArray(),
                                changes))
                .put(
                        PreparedRows.CHANGES,
                        store(
                                term,
                                id,
                                PreparedRows.CHANGES,
                                ProposalCodec.encode(
                                        new Proposal(0, transaction.changes().logged())),
                                changes));
        if (changes.patchedBytes() > 0) {
            record.put(PreparedRows.PATCHED_BYTES, changes.patchedBytes());
        }
        coordinator.ifPresent(shard -> record.put("coordinator", shard.name()));
        record.openDocument("written");
        transaction.written().forEach((namespace, uuid) -> record.put(namespace.toString(), new BsonBinary(uuid)));
        var _ = insertStamped(term, PreparedRows.PREPARED, record.close(), "prepareTime", changes);
        return changes;
    }

    private BsonValue store(Term term, RawDocument id, String field, byte[] bytes, ChangeList changes) {
        if (bytes.length <= PART_BYTES) {
            return new BsonBinary(bytes);
        }
        int count = 0;
        for (int from = 0; from < bytes.length; from += PART_BYTES) {
            byte[] part = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PART_BYTES));
            insert(
                    term,
                    PreparedRows.PARTS,
                    new RawBuilder(part.length + 256)
                            .put("_id", PreparedRows.partId(id, field, count++))
                            .put("b", new BsonBinary(part))
                            .build(),
                    changes);
        }
        return new BsonInt32(count);
    }

    private void checkOwnership(Transaction transaction) {
        boolean migrating = transaction.locks().anyShardKey((ident, key) -> {
            Optional<CollectionEntry> known = transaction.view().catalog().byIdent(ident);
            CollectionEntry now =
                    parts.views().catalog().byIdent(ident).or(() -> known).orElseThrow();
            return DocumentOwnership.of(now, known.orElse(now), Optional.of(key)) != DocumentOwnership.OWNED;
        });
        if (migrating) {
            throw ErrorCode.WRITE_CONFLICT.because(
                    "A document in the transaction is being migrated to another shard. Retry the transaction.");
        }
    }

    /** Returns a prepared transaction, or throws NoSuchTransaction. */
    PreparedTransaction find(TransactionId id) {
        return parts.views().prepared().stream()
                .filter(transaction -> transaction.id().equals(id))
                .findFirst()
                .orElseThrow(id::notFound);
    }

    /** Replaces a prepared transaction by its outcome. A commit is applied after its commit time. */
    ChangeList decide(Term term, TransactionId id, Optional<BsonTimestamp> commitTime) {
        ChangeList changes = parts.changes();
        PreparedTransaction transaction = find(id);
        BsonTimestamp prepareTime = new BsonTimestamp(transaction.time());
        try (View view = parts.views().open()) {
            PreparedRecord record = PreparedRecord.read(view, transaction);
            commitTime.ifPresent(time -> {
                if (time.compareTo(prepareTime) < 0) {
                    throw ErrorCode.INVALID_OPTIONS.because(
                            "'commitTimestamp' %s must not be less than the 'prepareTimestamp' %s", time, prepareTime);
                }
                changes.again(record.logged(), record.patchedBytes());
                new SessionWriter(parts).commit(term, id.lsid(), id.number(), Set.of(), changes);
                parts.proposer().atLeast(new BsonTimestamp(time.getValue() + 1));
            });
            delete(PreparedRows.PREPARED, transaction.record(), record.document(), changes);
            for (String field : List.of(PreparedRows.LOCKS, PreparedRows.CHANGES)) {
                record.parts(field).forEach(part -> delete(PreparedRows.PARTS, part.id(), part.document(), changes));
            }
        }
        insert(
                term,
                PreparedRows.DECIDED,
                new RawBuilder(160)
                        .put("_id", id.toRaw())
                        .put("committed", commitTime.isPresent())
                        .put("at", new BsonDateTime(parts.clock().wallMillis()))
                        .put("time", commitTime.orElse(prepareTime))
                        .build(),
                changes);
        return changes;
    }

    /** Deletes one batch of the outcomes recorded before a wall-clock time, and returns their number. */
    public int forgetDecisions(long before, Operation operation) {
        Term term = parts.terms().current();
        ChangeList changes = parts.changes();
        int count = 0;
        try (View view = parts.views().open()) {
            Optional<CollectionEntry> collection = view.find(PreparedRows.DECIDED);
            if (collection.isEmpty()) {
                return 0;
            }
            try (Rows rows = view.records(collection.get())) {
                for (boolean valid = rows.seek(resumeKey.orElseGet(
                                new RecordStore(collection.get().ident())::start));
                        valid && count < WriteLimits.PROPOSAL_DOCUMENTS;
                        valid = rows.next()) {
                    RawDocument outcome = RawDocument.of(rows.value());
                    if (outcome.find("at").int64() >= before) {
                        break;
                    }
                    delete(PreparedRows.DECIDED, RecordStore.recordId(rows.key()), outcome, changes);
                    resumeKey = Optional.of(rows.key());
                    count++;
                }
            }
        }
        parts.proposer().propose(term.locks().begin(), changes, operation);
        return count;
    }

    /** Inserts a document whose last field becomes the cluster time of the write. */
    RecordId insertStamped(Term term, Namespace namespace, RawBuilder fields, String timeField, ChangeList changes) {
        CollectionEntry collection = parts.views().catalog().get(namespace);
        RawDocument document = fields.put(timeField, new BsonTimestamp(0)).build();
        RecordId record = term.nextRecord(collection);
        changes.bookStamped(collection, record, document, parts.indexer().keys(collection, document));
        return record;
    }

    private void insert(Term term, Namespace namespace, RawDocument document, ChangeList changes) {
        CollectionEntry collection = parts.views().catalog().get(namespace);
        changes.book(
                collection,
                term.nextRecord(collection),
                document,
                parts.indexer().keys(collection, document));
    }

    void delete(Namespace namespace, RecordId record, RawDocument document, ChangeList changes) {
        CollectionEntry collection = parts.views().catalog().get(namespace);
        changes.unbook(collection, record, document, parts.indexer().keys(collection, document));
    }
}
