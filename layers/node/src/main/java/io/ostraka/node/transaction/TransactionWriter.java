package io.ostraka.node.transaction;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION;
import static io.ostraka.core.error.ErrorCode.UPDATED_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.WRITE_CONFLICT;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.WriteScope;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.SnapshotPlacement;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.DocumentPreparer;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.InsertOutcome;
import io.ostraka.node.write.NewDocument;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.ShardKeyChange;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.UpdatedKeys;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteError;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Row;
import io.ostraka.storage.KeyLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Evaluates one statement's writes on a transaction's snapshot. A locked or since changed document is a write conflict. */
@NullMarked
public final class TransactionWriter {
    /** The server's internal databases. */
    private static final Set<String> OWN_DATABASES = Set.of("admin", "config", "local");

    private static final RawDocument INSERTED = new RawBuilder().put("n", 1).build();

    private final Snapshots snapshots;
    private final WriteChecks checks;
    private final DocumentPreparer preparer;
    private final CollectionWriter collections;
    private final SessionWriter sessions;
    private final Transaction transaction;
    private final Operation operation;

    TransactionWriter(
            Snapshots snapshots,
            WriteChecks checks,
            DocumentPreparer preparer,
            CollectionWriter collections,
            SessionWriter sessions,
            Transaction transaction,
            Operation operation) {
        this.snapshots = snapshots;
        this.checks = checks;
        this.preparer = preparer;
        this.collections = collections;
        this.sessions = sessions;
        this.transaction = transaction;
        this.operation = operation;
    }

    Transaction transaction() {
        return transaction;
    }

    public InsertOutcome insert(Namespace namespace, List<RawDocument> documents) {
        boolean unread = isUnread(namespace);
        CollectionEntry collection = writable(namespace);
        if (FenceRequests.isArrival(operation)) {
            admitArrival(collection);
        }
        RetryableStatements retryable = transaction.retryable(sessions, operation);
        return unread ? insertUnread(collection, documents, retryable) : insertAll(collection, documents, retryable);
    }

    /** Inserts entries of a global index, which are no statements of the client's write. Requires {@link #isUnread}. */
    InsertOutcome insertEntries(Namespace namespace, List<RawDocument> entries) {

        return insertUnread(writable(namespace), entries, new RetryableStatements(transaction, operation));
    }

    /** Whether inserts into a collection need neither the snapshot nor this transaction's own changes. */
    boolean isUnread(Namespace namespace) {
        return transaction.isInternal()
                && !transaction.isLocked(namespace)
                && transaction.snapshot().find(namespace).isPresent();
    }

    private record Locked(
            int position, RecordId id, RawDocument document, List<DocumentKeys> keys, Optional<byte[]> shardKey) {}

    /** Locks all documents and then checks them against the latest state, which costs half as much as checking each in two. */
    private InsertOutcome insertUnread(
            CollectionEntry collection, List<RawDocument> documents, RetryableStatements retryable) {
        List<Locked> batch = new ArrayList<>(documents.size());
        List<IndexKey> uniqueKeys = new ArrayList<>();
        List<WriteError> errors = new ArrayList<>();
        for (int position = 0; position < documents.size(); position++) {
            operation.checkAlive();
            try {
                batch.add(lockNew(collection, position, documents.get(position), uniqueKeys));
            } catch (CommandException refused) {
                if (!skip(position, refused, errors)) {
                    return new InsertOutcome(position, Optional.empty(), errors);
                }
            }
        }
        transaction.changes().setCommand(operation);
        Optional<RawDocument> last = Optional.empty();
        try (Snapshot now = snapshots.open();
                UniqueCheck unique = UniqueCheck.of(now, collection)) {
            unique.announce(uniqueKeys);
            for (Locked next : batch) {
                try {
                    insertLocked(collection, next, unique, retryable);
                    last = Optional.of(next.document);
                } catch (CommandException refused) {
                    if (!skip(next.position, refused, errors)) {
                        return new InsertOutcome(next.position, Optional.empty(), errors);
                    }
                }
            }
        }
        try {
            transaction.unit().checkDisk();
            transaction.markChanged(collection.uuid());
            transaction.deferChanges(collection.namespace());
        } catch (CommandException refused) {
            var _ = skip(0, refused, errors);
            return new InsertOutcome(0, Optional.empty(), errors);
        }
        errors.sort(Comparator.comparingInt(WriteError::index));
        return new InsertOutcome(documents.size() - errors.size(), last, errors);
    }

    /** Notes a document's error, and returns whether the transaction goes on. If it does not, that error is the only one. */
    private boolean skip(int position, CommandException error, List<WriteError> errors) {
        if (endsStatement(error)) {
            throw error;
        }
        boolean survives = transaction.survives(error);
        if (!survives) {
            errors.clear();
        }
        errors.add(new WriteError(position, error));
        return survives;
    }

    private void insertLocked(
            CollectionEntry collection, Locked next, UniqueCheck unique, RetryableStatements retryable) {
        checkOwned(collection, next.shardKey);
        unique.take(next.id, next.keys, List.of());
        retryable.begin(next.position);
        transaction.beginStatement(next.position);
        transaction.changes().insert(collection, next.id, next.document, next.keys, true);
        next.shardKey.ifPresent(key -> checks.guard().wrote(collection, key, next.document.size()));
        retryable.record(next.position, collection.namespace(), () -> INSERTED);
    }

    private Locked lockNew(CollectionEntry collection, int position, RawDocument given, List<IndexKey> uniqueKeys) {
        RawDocument document = preparer.prepare(collection, given).compact();
        preparer.validate(collection, document, operation);
        List<DocumentKeys> keys = transaction.unit().keys(collection, document);
        Optional<byte[]> shardKey = DocumentOwnership.shardKey(collection, document);
        RecordId id = transaction.primary().nextRecord(collection, document);
        lock(collection, id, shardKey);
        transaction.markTouched(collection.ident(), id);
        List<IndexKey> own = UniqueCheck.toLock(keys);
        if (!transaction.locks().tryKeys(own)) {
            throw conflict(collection);
        }
        uniqueKeys.addAll(own);
        return new Locked(position, id, document, keys, shardKey);
    }

    private InsertOutcome insertAll(
            CollectionEntry collection, List<RawDocument> documents, RetryableStatements retryable) {
        int inserted = 0;
        Optional<RawDocument> last = Optional.empty();
        for (RawDocument document : documents) {
            operation.checkAlive();
            try {
                retryable.begin(inserted);
                transaction.beginStatement(inserted);
                last = Optional.of(insert(collection, document));
                retryable.record(inserted, collection.namespace(), () -> INSERTED);
                inserted++;
            } catch (CommandException refused) {
                if (endsStatement(refused)) {
                    throw refused;
                }
                // The first error aborts the transaction, ordered or not: the rest would be in vain.
                transaction.fail();
                return new InsertOutcome(inserted, last, List.of(new WriteError(inserted, refused)));
            }
        }
        return new InsertOutcome(inserted, last, List.of());
    }

    /** Whether an error fails the whole command rather than one document. */
    private static boolean endsStatement(CommandException error) {
        return RetryLabels.isTransient(error.code())
                || error.isOverload()
                || error.code().kind() != ErrorCode.Kind.USER;
    }

    RawDocument insert(CollectionEntry collection, RawDocument given) {
        RawDocument document = preparer.prepare(collection, given).compact();
        preparer.validate(collection, document, operation);
        List<DocumentKeys> keys = transaction.unit().keys(collection, document);
        Optional<byte[]> shardKey = DocumentOwnership.shardKey(collection, document);
        RecordId id = transaction.primary().nextRecord(collection, document);
        lock(collection, id, shardKey);
        transaction.markTouched(collection.ident(), id);
        checkOwned(collection, shardKey);
        take(collection, id, keys, List.of());
        transaction.changes().setCommand(operation);
        transaction.changes().insert(collection, id, document, keys, true);
        wrote(collection, shardKey, document);
        return document;
    }

    private void wrote(CollectionEntry collection, Optional<byte[]> shardKey, RawDocument document) {
        if (transaction.changes().needsDiskSpace()) {
            transaction.unit().checkDisk();
        }
        transaction.markChanged(collection.uuid());
        shardKey.ifPresent(key -> checks.guard().wrote(collection, key, document.size()));
        transaction.publishChanges();
    }

    private void lock(CollectionEntry collection, RecordId id, Optional<byte[]> shardKey) {
        transaction.locks().recordKeyPattern(collection.ident(), collection.ownership());
        if (!transaction.locks().tryDocument(collection.ident(), id, shardKey)) {
            throw conflict(collection);
        }
    }

    private static CommandException conflict(CollectionEntry collection) {
        return WRITE_CONFLICT.because(
                "Write conflict during a transaction: a document or key of %s was changed by another "
                        + "operation. Retry the transaction.",
                collection.namespace());
    }

    /** Locks a collection for writing, and creates it if it is missing. */
    CollectionEntry writable(Namespace namespace) {
        checks.checkAccess(operation, namespace, ReservedCollections.Access.DOCUMENTS);
        Optional<CollectionEntry> found = found(namespace);
        if (found.isEmpty()) {
            checks.guard().checkImplicitCreate(operation, namespace);
            var _ = create(namespace, CollectionWriter.Definition.PLAIN);
            return transaction.snapshot().catalog().get(namespace);
        }
        CollectionEntry collection = found.get();
        collection.checkIsCollection();
        if (collection.capped().isPresent()) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Collection '%s' is a capped collection. Writes in transactions are not allowed on capped collections.",
                    namespace);
        }
        if (!transaction.hasCreated(namespace)) {
            share(collection);
        }
        return collection;
    }

    private Optional<CollectionEntry> found(Namespace namespace) {
        // Only a prepared transaction that creates the collection matters here.
        boolean exists = transaction.snapshot().find(namespace).isPresent();
        return found(namespace, exists ? ReadScope.NOTHING : new ReadScope(namespace::equals, _ -> false));
    }

    Optional<CollectionEntry> found(Namespace namespace, ReadScope scope) {
        if (OWN_DATABASES.contains(namespace.database())) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Cannot perform operations on the collections of '%s' in a transaction", namespace.database());
        }
        transaction.publishDeferred(namespace);
        Optional<CollectionEntry> collection = (scope.equals(ReadScope.NOTHING)
                        ? transaction.snapshot()
                        : transaction.viewOf(scope, operation))
                .find(namespace);
        if (transaction.routing().isPresent()) {
            SnapshotPlacement.check(
                    operation, namespace, collection, snapshots.catalog().find(namespace));
        }
        checks.checkWrite(operation, namespace, collection);
        return collection;
    }

    /** Blocks DDL on a collection, and checks that none has run since the snapshot. */
    private void share(CollectionEntry collection) {
        if (!transaction.isLocked(collection.namespace())) {
            transaction.locks().collectionLate(collection.namespace(), false, operation);
            var _ = transaction.markLocked(collection.namespace());
        }
        Optional<CollectionEntry> now = snapshots.catalog().byIdent(collection.ident());
        if (now.isEmpty() || !isSame(now.get(), collection)) {
            throw WRITE_CONFLICT.because(
                    "Write conflict during a transaction: collection %s was dropped, renamed or modified "
                            + "since it began. Retry the transaction.",
                    collection.namespace());
        }
    }

    /** Compares two catalog entries, ignoring multikey flags and chunk ownership. */
    private static boolean isSame(CollectionEntry now, CollectionEntry then) {
        return now.namespace().equals(then.namespace())
                && now.options().equals(then.options())
                && now.order().equals(then.order())
                && now.globalIndexes().equals(then.globalIndexes())
                && shapes(now).equals(shapes(then));
    }

    private static List<IndexEntry> shapes(CollectionEntry collection) {
        return collection.indexes().stream()
                .map(index -> new IndexEntry(index.ident(), index.definition(), index.state(), 0))
                .toList();
    }

    private void checkOwned(CollectionEntry collection, Optional<byte[]> shardKey) {
        CollectionEntry now = snapshots.catalog().byIdent(collection.ident()).orElse(collection);
        boolean fenced = transaction.primary().fences().covers(operation, collection.ident());
        switch (fenced
                ? DocumentOwnership.ofMany(now, collection, shardKey)
                : DocumentOwnership.of(now, collection, shardKey)) {
            case OWNED -> {}
            case UNOWNED -> throw checks.guard().unowned(operation, now);
            case BLOCKED ->
                throw WRITE_CONFLICT.because(
                        "A range of %s is being migrated to another shard. Retry the transaction.",
                        collection.namespace());
        }
    }

    /** Throws WriteConflict if a document that the snapshot lacks has been inserted since, or is being inserted. */
    void checkStillAbsent(CollectionEntry collection, RawDocument document) {
        take(
                collection,
                transaction.primary().nextRecord(collection),
                transaction.unit().keys(collection, document),
                List.of());
        checkOwned(collection, DocumentOwnership.shardKey(collection, document));
    }

    /** Locks a document's unique keys, and checks that they are free both in the snapshot and now. */
    private void take(CollectionEntry collection, RecordId id, List<DocumentKeys> keys, List<DocumentKeys> before) {
        lockKeys(collection, keys);
        // A prepared transaction that held one of these keys has been decided by now.
        try (UniqueCheck unique = new UniqueCheck(transaction.viewOf(ReadScope.NOTHING, operation), collection)) {
            unique.take(id, keys, before);
        } catch (CommandException duplicate) {
            // An acknowledged write may have freed the key.
            transaction.verifier().verify(ReadScope.of(collection.namespace()::equals));
            throw duplicate;
        }
        try (Snapshot now = snapshots.open()) {
            for (int i = 0; i < keys.size(); i++) {
                DocumentKeys each = keys.get(i);
                Set<KeyString> kept =
                        before.isEmpty() ? Set.of() : before.get(i).keys();
                if (each.index().guardsKeys()) {
                    for (KeyString key : each.keys()) {
                        if (!kept.contains(key) && isTaken(now, collection, each.index(), key)) {
                            throw conflict(collection);
                        }
                    }
                }
            }
        }
    }

    private void lockKeys(CollectionEntry collection, List<DocumentKeys> keys) {
        if (!transaction.locks().tryKeys(UniqueCheck.toLock(keys))) {
            throw conflict(collection);
        }
    }

    /** Whether a document that this transaction has not written holds a key now. */
    private boolean isTaken(Snapshot now, CollectionEntry collection, IndexEntry index, KeyString key) {
        try (KeyLookup equal = now.lookup(index)) {
            for (boolean on = equal.first(key.bytes()); on; on = equal.next()) {
                RecordId id = equal.record();
                boolean counts = !transaction.hasTouched(collection.ident(), id)
                        && now.document(collection, id)
                                .filter(document -> Snapshot.owns(collection, document))
                                .isPresent();
                if (counts) {
                    return true;
                }
            }
            return false;
        }
    }

    public EditOutcome one(
            Namespace namespace,
            Selection selection,
            Edit edit,
            Optional<Supplier<RawDocument>> upsert,
            Function<EditOutcome, RawDocument> result) {
        try {
            RetryableStatements retryable = transaction.retryable(sessions, operation);
            int position = transaction.position();
            retryable.begin(position);
            EditOutcome outcome = first(namespace, selection, edit, upsert);
            if (outcome.modified() > 0 || outcome.upserted().isPresent()) {
                retryable.record(position, namespace, () -> result.apply(outcome));
            } else {
                retryable.recordIdle(position, () -> result.apply(outcome));
            }
            return outcome;
        } catch (CommandException refused) {
            // An overload ends the whole command, which is repeated if it has changed nothing.
            if (!refused.isOverload()) {
                var _ = transaction.survives(refused);
            }
            throw refused;
        }
    }

    private EditOutcome first(
            Namespace namespace, Selection selection, Edit edit, Optional<Supplier<RawDocument>> upsert) {
        Optional<CollectionEntry> collection = found(namespace, ReadScope.of(namespace, selection));
        Optional<Row> row =
                collection.isEmpty() ? Optional.empty() : selection.first(transaction.snapshot(), collection.get());
        if (row.isPresent()) {
            CollectionEntry entry = writable(namespace);
            return edited(entry, row.get().id(), row.get().document(), edit, false);
        }
        if (upsert.isEmpty()) {
            return EditOutcome.NOTHING;
        }
        if (collection.isEmpty()) {
            selection.checkHintOfNewCollection();
        }
        CollectionEntry entry = writable(namespace);
        RawDocument document = preparer.prepareUpsert(entry, upsert.get().get()).compact();
        if (!relocates(entry, document)) {
            return new EditOutcome(insert(entry, document));
        }
        preparer.validate(entry, document, operation);
        transaction.relocate(document, operation);
        return new EditOutcome(document);
    }

    /** Whether a document belongs to another shard, and a router can insert it there. */
    private boolean relocates(CollectionEntry collection, RawDocument document) {
        return transaction.routing().isPresent() && !Snapshot.owns(collection, document);
    }

    public EditOutcome many(Namespace namespace, Selection selection, Edit edit, Optional<WriteScope> within) {
        try {
            return all(namespace, selection, edit, within);
        } catch (CommandException refused) {
            if (!refused.isOverload()) {
                transaction.fail();
            }
            throw refused;
        }
    }

    private EditOutcome all(Namespace namespace, Selection selection, Edit edit, Optional<WriteScope> within) {
        Optional<CollectionEntry> collection = found(namespace, ReadScope.of(namespace, selection));
        if (collection.isEmpty()) {
            return EditOutcome.NOTHING;
        }
        // All before the first is edited: what an edit lays over the snapshot must not be found again.
        TreeMap<RecordId, RawDocument> all = new TreeMap<>();
        long bytes = 0;
        try (Execution execution = selection.open(transaction.snapshot(), collection.get())) {
            for (Row row = execution.next(); row != null; row = execution.next()) {
                if (within.isEmpty() || isWithin(within.get(), collection.get(), row.document())) {
                    all.put(row.id(), row.document());
                    bytes += row.document().size();
                    transaction.changes().checkTransaction(bytes);
                }
            }
        }
        if (all.isEmpty()) {
            return EditOutcome.NOTHING;
        }
        CollectionEntry entry = writable(namespace);
        long modified = 0;
        for (var each : all.entrySet()) {
            operation.checkAlive();
            modified +=
                    edited(entry, each.getKey(), each.getValue(), edit, true).modified();
        }
        return new EditOutcome(all.size(), modified, Optional.empty(), Optional.empty(), Optional.empty());
    }

    private static boolean isWithin(WriteScope within, CollectionEntry collection, RawDocument document) {
        return within.contains(DocumentOwnership.storedKey(collection, document), document);
    }

    EditOutcome edited(CollectionEntry collection, RecordId id, RawDocument before, Edit edit, boolean many) {
        Optional<byte[]> keyBefore = DocumentOwnership.storedKey(collection, before);
        if (!transaction.hasTouched(collection.ident(), id)) {
            transaction.locks().recordKeyPattern(collection.ident(), collection.ownership());
            if (!transaction.locks().tryDocument(collection.ident(), id, keyBefore)
                    || hasChangedSinceSnapshot(collection, id)) {
                transaction.recordConflict(new Transaction.Conflict(collection.ident(), id, keyBefore));
                throw conflict(collection);
            }
            transaction.markTouched(collection.ident(), id);
        }
        checkOwned(collection, keyBefore);
        Optional<RawDocument> after = edit.applyIn(collection, before);
        EditOutcome outcome =
                new EditOutcome(1, edit.modifies(before, after) ? 1 : 0, Optional.empty(), Optional.of(before), after);
        if (outcome.modified() == 0) {
            return outcome;
        }
        after.ifPresent(document -> checkAfter(collection, id, before, document, many));
        if (after.isEmpty() || relocates(collection, after.get())) {
            List<DocumentKeys> keysBefore = transaction.unit().keys(collection, before);
            // An insert of a key that this write frees must wait for the outcome.
            lockKeys(collection, keysBefore);
            after.ifPresent(document -> transaction.relocate(document, operation));
            transaction.changes().setCommand(operation);
            transaction.changes().delete(collection, id, before, keysBefore, true);
            wrote(collection, Optional.empty(), before);
            return outcome;
        }

        UpdatedKeys keys = transaction.unit().keys(collection, id, before, after.get());
        lockKeys(collection, keys.before());
        take(collection, id, keys.after(), keys.before());
        ShardKeyChange.of(collection, before, after.get(), keys.after()).ifPresent(change -> check(collection, change));
        RecordId target = id;
        if (collection.relocates(id, after.get())) {
            target = transaction.primary().nextRecord(collection, after.get());
            lock(collection, target, DocumentOwnership.storedKey(collection, after.get()));
            transaction.markTouched(collection.ident(), target);
            // A scan would return the record again, or miss it, at its new position.
            transaction.isolateOpenCursors();
        }
        transaction.changes().setCommand(operation);
        transaction.changes().setEdit(edit);
        transaction.changes().update(collection, id, target, before, after.get(), keys.before(), keys.after(), true);
        wrote(collection, keyBefore, after.get());
        return outcome;
    }

    /** Checks a new shard key both in the snapshot and now. The caller holds the lock of the {@code _id}. */
    private void check(CollectionEntry collection, ShardKeyChange change) {
        change.check(transaction.viewOf(ReadScope.NOTHING, operation));
        try (Snapshot now = snapshots.open()) {
            if (change.conflicts(now).stream().anyMatch(id -> !transaction.hasTouched(collection.ident(), id))) {
                throw conflict(collection);
            }
        }
    }

    /** The caller holds the document's lock. */
    private boolean hasChangedSinceSnapshot(CollectionEntry collection, RecordId id) {
        try (Snapshot now = snapshots.open()) {
            return now.hasChangedSince(transaction.snapshotTime(), collection, id);
        }
    }

    private void checkAfter(
            CollectionEntry collection, RecordId id, RawDocument before, RawDocument after, boolean many) {
        if (after.size() > NewDocument.MAX_BYTES) {
            throw UPDATED_TOO_LARGE.because("Resulting document after update is larger than %d", NewDocument.MAX_BYTES);
        }
        preparer.validate(collection, before, after, operation);
        Optional<byte[]> keyBefore = DocumentOwnership.storedKey(collection, before);
        Optional<byte[]> keyAfter = DocumentOwnership.shardKey(collection, after);
        if (keyBefore.isEmpty() || keyAfter.isEmpty() || Arrays.equals(keyBefore.get(), keyAfter.get())) {
            return;
        }
        if (many) {
            throw INVALID_OPTIONS.because(
                    "Multi-update operations are not allowed when updating the shard key field. Update one "
                            + "document at a time.");
        }
        awaitPromise(collection);
        if (!transaction
                .primary()
                .fences()
                .admitKeyChange(collection.ident(), id, operation.deadline().clock())) {
            throw keysAreFenced(collection);
        }
        if (relocates(collection, after)) {
            return;
        }
        if (!Snapshot.owns(collection, after)) {
            throw DocumentOwnership.wouldChangeOwningShard();
        }
        transaction.locks().concerns(collection.ident(), id, keyAfter.get());
        checkOwned(collection, keyAfter);
    }

    /** A promise can outlast the writes that used it, so it is no reason to abort. */
    private void awaitPromise(CollectionEntry collection) {
        long now = operation.deadline().clock().nanos();
        long nanos = transaction.primary().fences().promises().nanosUntilChange(collection.ident(), now);
        if (nanos > 0) {
            operation.sleep(Duration.ofNanos(nanos));
        }
    }

    private void admitArrival(CollectionEntry collection) {
        awaitPromise(collection);
        long now = operation.deadline().clock().nanos();
        if (!transaction.primary().fences().promises().admitArrival(collection.ident(), now)) {
            throw keysAreFenced(collection);
        }
    }

    private static CommandException keysAreFenced(CollectionEntry collection) {
        return WRITE_CONFLICT.because(
                "Cannot change a shard key in %s while an updateMany or deleteMany is running on it. Retry the transaction.",
                collection.namespace());
    }

    /** Creates a collection that becomes visible at commit. Returns false if it exists with the same options. */
    public boolean create(Namespace namespace, CollectionWriter.Definition definition) {
        Optional<CollectionEntry> existing = found(namespace);
        if (existing.isPresent()) {
            CollectionWriter.checkSame(existing.get(), definition);
            return false;
        }
        if (transaction.markLocked(namespace)) {
            transaction.locks().collectionLate(namespace, true, operation);
        }
        Optional<CollectionEntry> now = snapshots.catalog().find(namespace);
        if (now.isPresent()) {
            throw WRITE_CONFLICT.because(
                    "Write conflict during a transaction: collection %s was created since it began. Retry the"
                            + " transaction.",
                    namespace);
        }
        checks.checkDdl(operation, namespace, now);
        collections.reserveDatabaseName(transaction.unit(), namespace, operation);
        collections.addCreate(transaction.unit(), namespace, definition);
        transaction.publishChanges();
        CollectionEntry created = transaction.snapshot().catalog().get(namespace);
        transaction.markCreated(created);
        transaction.markChanged(created.uuid());
        return true;
    }

    /** Creates indexes on a collection that this transaction created and that is still empty. */
    public IndexWriter.Created createIndexes(
            Namespace namespace, List<io.ostraka.query.index.IndexDefinition> definitions) {
        boolean made = found(namespace).isEmpty();
        if (made) {
            checks.guard().checkImplicitCreate(operation, namespace);
            made = create(namespace, CollectionWriter.Definition.PLAIN);
        }
        CollectionEntry collection = transaction.snapshot().catalog().get(namespace);
        int before = collection.indexes().size();
        List<io.ostraka.query.index.IndexDefinition> missing = new ArrayList<>();
        for (var definition : definitions) {
            if (!IndexWriter.isThere(collection, definition)) {
                missing.add(definition);
            }
        }
        if (!missing.isEmpty() && (!transaction.hasCreated(namespace) || hasDocuments(collection))) {
            throw OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Cannot create new indexes on existing collection %s in a multi-document transaction.", namespace);
        }
        for (var definition : missing) {
            IndexWriter.addReady(snapshots, transaction.primary(), collection, definition, transaction.changes());
        }
        transaction.publishChanges();
        return new IndexWriter.Created(
                before,
                transaction.snapshot().catalog().get(namespace).indexes().size(),
                made);
    }

    private boolean hasDocuments(CollectionEntry collection) {
        try (RecordCursor rows = transaction.snapshot().stored(collection).scan()) {
            return rows.next();
        }
    }
}
