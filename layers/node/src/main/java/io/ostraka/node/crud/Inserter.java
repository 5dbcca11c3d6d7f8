package io.ostraka.node.crud;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.transaction.Transaction;
import io.ostraka.node.transaction.TransactionWriter;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.CatalogWatch;
import io.ostraka.node.view.PresentView;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.InsertOutcome;
import io.ostraka.node.write.ProposalKeys;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.WriteError;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.query.output.OutCollection;
import io.ostraka.replication.Fate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Inserts documents, a few megabytes at most per proposal. It evaluates one proposal while the previous one commits. Thread-safe. */
@NullMarked
public final class Inserter {

    private record Ready(int index, RawDocument document, List<DocumentKeys> keys, Optional<byte[]> shardKey) {}

    private record InFlight(LockSet locks, CompletableFuture<Fate> fate, ChangeList changes, int documents, int end) {}

    private final WriteParts parts;
    private final Transactions transactions;

    public Inserter(WriteParts parts, Transactions transactions) {
        this.transactions = transactions;
        this.parts = parts;
    }

    public InsertOutcome insert(
            Namespace namespace, List<RawDocument> documents, boolean ordered, Operation operation) {
        return insert(namespace, documents, ordered, StatementRecorder.NOT, operation);
    }

    /** Inserts documents as a retryable write, with one statement per document. */
    public InsertOutcome insert(
            Namespace namespace,
            List<RawDocument> documents,
            boolean ordered,
            StatementRecorder recorded,
            Operation operation) {
        Optional<Transaction> transaction = transactions.of(operation);
        if (transaction.isPresent()) {
            return new TransactionWriter(parts, transaction.get(), operation).insert(namespace, documents);
        }
        parts.checkAccess(operation, namespace, ReservedCollections.Access.DOCUMENTS);
        Run run = new Run(namespace, documents, ordered, recorded, operation);
        run.all();
        return new InsertOutcome(run.inserted, run.last, List.copyOf(run.errors));
    }

    /** Whether an error leaves no write in doubt and is not retried by drivers. Throws if the operation was interrupted. */
    public static boolean isRejection(CommandException error, Operation operation) {
        operation.checkAlive();
        return error.code().kind() == ErrorCode.Kind.USER
                && !RetryLabels.isRetryable(error.code())
                && !operation.repeatsAfter(error);
    }

    /** The state of one insert command. Not thread-safe. */
    private final class Run {
        private final Namespace namespace;
        private final List<RawDocument> documents;
        private final boolean ordered;
        private final StatementRecorder recorded;
        private final Operation operation;
        private final CatalogWatch watch;
        private final List<WriteError> errors = new ArrayList<>();
        private int inserted;
        private Optional<RawDocument> last = Optional.empty();
        private int next;
        /** Every document before this index is stored or has an error. */
        private int settled;

        private long bytes; // Counts only inserted documents.
        private boolean stopped;
        private @Nullable InFlight inFlight;

        Run(
                Namespace namespace,
                List<RawDocument> documents,
                boolean ordered,
                StatementRecorder recorded,
                Operation operation) {
            this.namespace = namespace;
            this.documents = documents;
            this.ordered = ordered;
            this.recorded = recorded;
            this.operation = operation;
            this.watch = parts.views().watch(operation, () -> parts.guard().waits(operation, namespace));
        }

        void all() {
            try {
                insertGroups();
            } catch (CommandException error) {
                if (inserted == 0 || settled == documents.size() || !isRejection(error, operation)) {
                    throw error;
                }
                // A router would report a command error for the stored documents too.
                errors.removeIf(each -> each.index() >= settled);
                failFrom(settled, error);
            }
            errors.sort(Comparator.comparingInt(WriteError::index));
        }

        private void failFrom(int first, CommandException error) {
            errors.addAll(WriteError.ofRemaining(first, documents.size(), ordered, error));
        }

        private void insertGroups() {
            while (next < documents.size() && !stopped) {
                operation.checkAlive();
                try {
                    step();
                } catch (CommandException stale) {
                    awaitInFlight();
                    if (stale.code().kind() != ErrorCode.Kind.ROUTING || (inserted == 0 && errors.isEmpty())) {
                        throw stale;
                    }
                    // Some documents are stored, so the router must resend only the rest.
                    failFrom(next, stale);
                    stopped = true;
                }
            }
        }

        private void awaitInFlight() {
            InFlight previous = inFlight;
            inFlight = null;
            if (previous != null) {
                parts.proposer().await(previous.locks, previous.fate, previous.changes, operation);
                inserted += previous.documents;
                settled = previous.end;
            }
        }

        private void step() {
            parts.proposer().checkDisk();
            watch.note();
            Term term = parts.terms().current();
            boolean alone = isCapped(parts.views().catalog().find(namespace));
            LockSet locks = term.locks().begin().collection(namespace, alone, operation);
            boolean handedOn = false;
            try {
                Optional<CollectionEntry> collection = parts.views().catalog().find(namespace);
                if (isCapped(collection) && !alone) {
                    return; // The collection was created or converted during the wait; retry.
                }
                parts.checkWrite(operation, namespace, collection);
                collection.ifPresent(CollectionEntry::checkIsCollection);
                handedOn = true;
                if (collection.isEmpty()) {
                    locks.close();
                    awaitInFlight();
                    checkImplicitCreate(namespace);
                    parts.guard().checkImplicitCreate(operation, namespace);
                    new CollectionWriter(parts).createImplicitly(namespace, operation);
                } else if (!group(term, locks, collection.get())) {
                    recorded.session().await(watch);
                }
            } finally {
                if (!handedOn) {
                    locks.close();
                }
            }
        }

        /** Refuses to recreate the temporary collection of an {@code $out}, which is dropped after a failover. */
        private static void checkImplicitCreate(Namespace namespace) {
            if (OutCollection.isOne(namespace)) {
                throw OutCollection.dropped(namespace);
            }
        }

        /** Inserts into a capped collection are serialized, so that RecordId order is insertion order. */
        private static boolean isCapped(Optional<CollectionEntry> collection) {
            return collection.isPresent() && collection.get().capped().isPresent();
        }

        /** Inserts the next group. Returns false if its first document is in a critical section. */
        private boolean group(Term term, LockSet locks, CollectionEntry collection) {
            boolean proposed = false;
            try {
                int from = next;
                List<Ready> group = prepare(collection);
                List<IndexKey> keys = new ArrayList<>();
                group.forEach(ready -> keys.addAll(UniqueCheck.toLock(ready.keys)));
                List<RecordId> ids = lock(term, locks, collection, group);
                locks.keys(keys, operation);
                ChangeList changes = parts.changes();
                recorded.session().undo();
                bytes = 0;
                int evaluated = 0;
                int count;
                boolean moreToEvict;
                try (PresentView present = recorded.session().present(parts.views());
                        UniqueCheck unique = UniqueCheck.of(present.get(), collection)) {
                    CollectionEntry now = unique.collection();
                    if (group.size() > 1) {
                        unique.announce(keys);
                    }
                    while (evaluated < group.size()) {
                        Ready ready = group.get(evaluated);
                        DocumentOwnership placement = DocumentOwnership.of(now, collection, ready.shardKey);
                        boolean blocked = placement == DocumentOwnership.BLOCKED;
                        boolean failed =
                                !blocked && !insert(changes, unique, now, ids.get(evaluated), ready, placement);
                        // The earlier documents may evict the duplicate from a capped collection.
                        if (blocked
                                || (failed
                                        && changes.records() > 0
                                        && now.capped().isPresent())) {
                            next = ready.index;
                            errors.removeIf(error -> error.index() >= ready.index);
                            stopped = false;
                            break;
                        }
                        if (failed && ordered) {
                            next = documents.size();
                            errors.removeIf(error -> error.index() > ready.index);
                            stopped = true;
                            break;
                        }
                        evaluated++;
                    }
                    count = changes.records();
                    moreToEvict = count > 0 && parts.capped().evict(present.get(), now, count, bytes, changes);
                }
                if (inFlight != null) {
                    changes.encodeAhead();
                }
                // A later document must not commit if an earlier proposal fails.
                awaitInFlight();
                recorded.session().addTo(changes, collection.uuid(), locks);
                proposed = true;
                if (count > 0 && !moreToEvict && !stopped && next < documents.size()) {
                    inFlight = new InFlight(
                            locks, parts.proposer().submit(locks, changes, operation), changes, count, next);
                    return true;
                }
                parts.proposer().propose(locks, changes, operation);
                inserted += count;
                settled = next;
                if (moreToEvict) {
                    parts.capped().trim(collection, operation);
                }
                return next > from || stopped;
            } finally {
                if (!proposed) {
                    locks.close();
                }
            }
        }

        private boolean insert(
                ChangeList changes,
                UniqueCheck unique,
                CollectionEntry collection,
                RecordId id,
                Ready ready,
                DocumentOwnership placement) {
            try {
                if (placement == DocumentOwnership.UNOWNED) {
                    throw parts.guard().unowned(operation, collection);
                }
                GlobalIndexChanges.checkNone(
                        collection, null, new GlobalIndexChanges.Image(ready.document, ready.keys));
                unique.take(id, ready.keys, List.of());
                // Building the recorded reply can fail, so it precedes the change.
                recorded.did(ready.index, new EditOutcome(ready.document));
                recorded.under(ready.index, changes);
                changes.insert(collection, id, ready.document, ready.keys, true);
                bytes += ready.document.size();

                ready.shardKey.ifPresent(key -> parts.guard().wrote(collection, key, ready.document.size()));
                last = Optional.of(ready.document);
                return true;
            } catch (CommandException refused) {
                errors.add(new WriteError(ready.index, refused));
                return false;
            }
        }

        /** Prepares up to one proposal of documents. An ordered insert stops at the first invalid one. */
        private List<Ready> prepare(CollectionEntry collection) {
            List<Ready> group = new ArrayList<>();
            long bytes = 0;
            ProposalKeys heldKeys = new ProposalKeys();
            int factor = parts.proposer().bulkFactor();
            while (next < documents.size()
                    && !heldKeys.isFull()
                    && !WriteLimits.isInsertFull(group.size(), bytes, factor)) {
                int index = next++;
                try {
                    RawDocument document = parts.prepare(collection, documents.get(index));
                    checkFits(collection, document);
                    parts.validators().check(collection, document, operation);
                    List<DocumentKeys> keys = parts.indexer().keys(collection, document);
                    heldKeys.add(keys);
                    group.add(new Ready(index, document, keys, DocumentOwnership.shardKey(collection, document)));
                    bytes += document.size();
                } catch (CommandException refused) {
                    operation.checkAlive(); // An interrupted validator fails the command, not the document.
                    if (operation.repeatsAfter(refused)) {
                        throw refused;
                    }
                    errors.add(new WriteError(index, refused));
                    if (ordered) {
                        stopped = true;
                        next = documents.size();
                    }
                }
            }
            return group;
        }

        private static void checkFits(CollectionEntry collection, RawDocument document) {
            if (collection.capped().isPresent()
                    && document.size() > collection.capped().get().bytes()) {
                throw BAD_VALUE.because(
                        "object to insert exceeds cappedMaxSize: its %d bytes are more than the %d that %s may have",
                        document.size(), collection.capped().get().bytes(), collection.namespace());
            }
        }

        private List<RecordId> lock(Term term, LockSet locks, CollectionEntry collection, List<Ready> group) {
            locks.recordKeyPattern(collection.ident(), collection.ownership());
            List<RecordId> ids = new ArrayList<>();
            for (Ready ready : group) {
                RecordId id = term.nextRecord(collection, ready.document);
                locks.document(collection.ident(), id, ready.shardKey, operation);
                ids.add(id);
            }
            return ids;
        }
    }
}
