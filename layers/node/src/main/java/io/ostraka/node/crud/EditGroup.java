package io.ostraka.node.crud;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.UPDATED_TOO_LARGE;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SeriesSealer;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.DocumentPreparer;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.NewDocument;
import io.ostraka.node.write.ProposalKeys;
import io.ostraka.node.write.ShardKeyChange;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.UpdateQueue;
import io.ostraka.node.write.UpdatedKeys;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Edits a few documents in one proposal: locks them in RecordId order, rereads and evaluates them, then locks and
 * checks their new keys. Single-use and not thread-safe, except that the lock holder may evaluate a waiting
 * single-document edit; see {@link UpdateQueue}.
 */
@NullMarked
final class EditGroup implements UpdateQueue.Update {
    /**
     * The outcome of the group.
     *
     * @param matched the number of documents that still existed and matched
     * @param modified the number of documents changed or deleted
     * @param blocked whether a document is in a critical section, so that nothing was written and the caller must
     *     retry
     * @param before the pre-image of the last document
     * @param after its post-image, unless it was deleted
     * @param missing the documents, as they were found, whose records are gone
     */
    record Result(
            int matched,
            int modified,
            boolean blocked,
            Optional<RawDocument> before,
            Optional<RawDocument> after,
            List<RawDocument> missing) {
        static final Result NOTHING = new Result(0, 0, false, Optional.empty(), Optional.empty(), List.of());
        static final Result BLOCKED = new Result(0, 0, true, Optional.empty(), Optional.empty(), List.of());
    }

    private record Edited(
            RecordId id,
            RawDocument before,
            Optional<RawDocument> after,
            List<DocumentKeys> keysBefore,
            List<DocumentKeys> keysAfter) {}

    private final WriteUnit unit;
    private final PlacementGuard guard;
    private final DocumentPreparer preparer;

    private final LockSet locks;
    private final CollectionEntry collection;
    private final Selection selection;
    private final Edit edit;
    private final boolean many;
    private final StatementRecorder recorded;

    private final Operation operation;
    private final List<Edited> edited = new ArrayList<>();
    private final List<RawDocument> missing = new ArrayList<>();
    private boolean relocated;

    /** Whether several documents are locked, so that their keys are locked one by one, without waiting. */
    private boolean isBatch;

    private int matched;
    private long outputBytes;
    private final ProposalKeys heldKeys = new ProposalKeys();
    private Optional<RawDocument> lastBefore = Optional.empty();
    private Optional<RawDocument> lastAfter = Optional.empty();

    /**
     * Creates a group.
     *
     * @param unit holds the collection lock
     * @param many whether it is part of a multi-document edit, which may not change shard keys
     * @param recorded records the single document of a retryable write
     */
    EditGroup(
            WriteUnit unit,
            PlacementGuard guard,
            DocumentPreparer preparer,
            CollectionEntry collection,
            Selection selection,
            Edit edit,
            boolean many,
            StatementRecorder recorded,
            Operation operation) {
        this.unit = unit;
        this.guard = guard;
        this.preparer = preparer;

        locks = unit.locks();
        this.collection = collection;
        this.selection = selection;
        this.edit = edit;
        this.many = many;
        this.recorded = recorded;

        this.operation = operation;
    }

    /**
     * Edits documents until their results fill a proposal, or until another writer holds the next one or its unique key.
     *
     * @param seen the documents as they were found, in RecordId order; a multi-document edit removes those it has processed
     * @param alone whether to edit only the first document
     * @return empty if the first document must run alone, to wait for a unique key
     */
    Optional<Result> run(Map<RecordId, RawDocument> seen, boolean alone) {
        if (!edit.frees()) {
            unit.checkDisk();
        }
        Iterator<Map.Entry<RecordId, RawDocument>> found = seen.entrySet().iterator();
        Map.Entry<RecordId, RawDocument> first = found.next();
        Optional<byte[]> shardKey = DocumentOwnership.storedKey(collection, first.getValue());
        if (isBlocked(shardKey)) {
            return Optional.of(Result.BLOCKED);
        }
        Optional<UpdateQueue.Combined> combined = lock(first.getKey(), shardKey);
        if (combined.isPresent()) {
            unit.awaitCombined(combined.get(), operation);
            return Optional.of(result());
        }
        if (isBlocked(shardKey)) {
            return Optional.of(Result.BLOCKED);
        }
        List<Map.Entry<RecordId, RawDocument>> locked = new ArrayList<>(alone ? 1 : seen.size());
        locked.add(first);
        while (!alone && found.hasNext()) {
            Map.Entry<RecordId, RawDocument> next = found.next();
            if (!locks.tryDocument(
                    collection.ident(), next.getKey(), DocumentOwnership.storedKey(collection, next.getValue()))) {
                break;
            }
            locked.add(next);
        }
        isBatch = locked.size() > 1;
        return operation.holdingLocks(() -> editLocked(locked, seen));
    }

    private Optional<Result> editLocked(
            List<Map.Entry<RecordId, RawDocument>> locked, Map<RecordId, RawDocument> seen) {
        Snapshot snapshot = unit.snapshot();
        List<RecordId> processed = new ArrayList<>(locked.size());
        for (Map.Entry<RecordId, RawDocument> each : locked) {
            int editedBefore = edited.size();
            if (!evaluate(snapshot, each.getKey(), each.getValue())) {
                return Optional.of(Result.BLOCKED);
            }
            if (isBatch && edited.size() > editedBefore && !locks.tryKeys(newUniqueKeys(edited.getLast()))) {
                edited.removeLast();
                matched--;
                break;
            }
            processed.add(each.getKey());
            if (outputBytes >= WriteLimits.PROPOSAL_BYTES || heldKeys.isFull()) {
                break;
            }
        }
        if (processed.isEmpty()) {
            return Optional.empty();
        }
        if (many) {
            processed.forEach(seen::remove);
        }

        addChanges();
        if (many && collection.isInSeriesOrder() && edited.stream().allMatch(each -> each.after.isEmpty())) {
            NavigableSet<RecordId> deleted =
                    edited.stream().map(Edited::id).collect(Collectors.toCollection(TreeSet::new));
            SeriesSealer.dropEmptiedBlocks(unit, collection, deleted, operation);
        }
        recorded.session().addTo(unit, collection.uuid());

        if (many || relocated || edited.isEmpty() || lastAfter.isEmpty()) {
            unit.commit(operation);
        } else {
            unit.commitWithQueued(collection, edited.getFirst().id, lastAfter.get(), operation);
        }
        return Optional.of(result());
    }

    private Result result() {
        return new Result(matched, edited.size(), false, lastBefore, lastAfter, missing);
    }

    /** A critical section waits for the whole queue of a document, so blocked edits leave it without being evaluated. */
    private boolean isBlocked(Optional<byte[]> shardKey) {
        return !many && DocumentOwnership.isBlocked(unit.catalog(), collection, shardKey);
    }

    /** Locks a document and returns empty, unless the previous lock holder has proposed this edit instead. */
    private Optional<UpdateQueue.Combined> lock(RecordId id, Optional<byte[]> shardKey) {
        locks.recordKeyPattern(collection.ident(), collection.ownership());
        if (many) {
            locks.document(collection.ident(), id, shardKey, operation);
            return Optional.empty();
        }
        return unit.primary().updateQueue().lockOrCombine(locks, collection.ident(), id, shardKey, this, operation);
    }

    /** Evaluates this edit for the lock holder. Empty if it fails, needs another lock or moves the document. */
    @Override
    public Optional<ChangeList> evaluateOn(RawDocument pending, RecordId id, LockSet holderLocks) {
        try {
            operation.checkAlive();
            if (!selection.test(collection).test(pending)) {
                return Optional.empty();
            }
            Optional<RawDocument> after = edit.applyIn(collection, pending);
            if (after.isEmpty()
                    || after.get().equals(pending)
                    || collection.relocates(id, after.get())
                    || !keepsOwnedShardKey(pending, after.get())) {
                return Optional.empty();
            }
            checkSize(after.get());
            preparer.validate(collection, pending, after.get(), operation);
            Edited evaluated = withKeys(id, pending, after);
            if (!newUniqueKeys(evaluated).isEmpty()) {
                return Optional.empty();
            }
            edited.add(evaluated);
            matched = 1;
            lastBefore = Optional.of(pending);
            lastAfter = after;
            addChanges();
            recorded.session().addTo(unit, collection.uuid(), holderLocks);
            operation.proposes();
            return Optional.of(unit.changes());
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            // The edit's own writer repeats it and reports the failure.
            unit.discardChanges();
            edited.clear();
            matched = 0;
            return Optional.empty();
        }
    }

    private boolean keepsOwnedShardKey(RawDocument before, RawDocument after) {
        Optional<byte[]> key = DocumentOwnership.storedKey(collection, before);
        if (key.isEmpty()) {
            return true;
        }
        CollectionEntry now = unit.catalog().byIdent(collection.ident()).orElse(collection);
        boolean stays = Arrays.equals(
                        key.get(), DocumentOwnership.shardKey(collection, after).orElseThrow())
                && DocumentOwnership.of(now, collection, key) == DocumentOwnership.OWNED;
        if (stays) {
            guard.wrote(now, key.get(), after.size());
        }
        return stays;
    }

    private static List<IndexKey> newUniqueKeys(Edited each) {
        List<IndexKey> fresh = new ArrayList<>();
        for (int i = 0; i < each.keysAfter.size(); i++) {
            UniqueCheck.toLock(each.keysAfter.get(i), each.keysBefore.get(i).keys(), fresh);
        }
        return fresh;
    }

    /** Returns false if the document's old or new shard key is in a critical section. */
    private boolean evaluate(Snapshot snapshot, RecordId id, RawDocument seen) {
        Optional<RawDocument> found = snapshot.document(collection, id);
        if (found.isEmpty()) {
            missing.add(seen);
            return true;
        }
        if (!found.get().equals(seen) && !selection.test(collection).test(found.get())) {
            return true;
        }
        RawDocument before = found.get();
        Optional<RawDocument> after = edit.applyIn(collection, before);
        after.ifPresent(EditGroup::checkSize);
        if (!checkOwnership(id, before, after)) {
            return false;
        }
        matched++;
        lastBefore = Optional.of(before);
        lastAfter = after;
        if (edit.modifies(before, after)) {
            after.ifPresent(document -> preparer.validate(collection, before, document, operation));
            edited.add(withKeys(id, before, after));
            heldKeys.add(edited.getLast().keysBefore);
            heldKeys.add(edited.getLast().keysAfter);
            outputBytes += after.map(RawDocument::size).orElse(0);
        }
        return true;
    }

    private Edited withKeys(RecordId id, RawDocument before, Optional<RawDocument> after) {
        if (after.isEmpty()) {
            return new Edited(id, before, after, unit.keys(collection, before), List.of());
        }
        UpdatedKeys keys = unit.keys(collection, id, before, after.get());
        return new Edited(id, before, after, keys.before(), keys.after());
    }

    static void checkSize(RawDocument document) {
        if (document.size() > NewDocument.MAX_BYTES) {
            throw UPDATED_TOO_LARGE.because("Resulting document after update is larger than %d", NewDocument.MAX_BYTES);
        }
    }

    /** Checks ownership of both shard keys, after making both visible to a migration that drains their range. */
    private boolean checkOwnership(RecordId id, RawDocument before, Optional<RawDocument> after) {
        Optional<byte[]> keyBefore = DocumentOwnership.storedKey(collection, before);
        if (keyBefore.isEmpty()) {
            return true; // Even if the collection was sharded meanwhile, this lock blocks the document's migration.
        }
        locks.concerns(collection.ident(), id, keyBefore.get());
        Optional<byte[]> keyAfter = after.flatMap(document -> DocumentOwnership.shardKey(collection, document));
        keyAfter.ifPresent(key -> locks.concerns(collection.ident(), id, key));
        CollectionEntry now = unit.catalog().byIdent(collection.ident()).orElse(collection);
        DocumentOwnership ownership = many
                ? DocumentOwnership.ofMany(now, collection, keyBefore)
                : DocumentOwnership.of(now, collection, keyBefore);
        if (ownership == DocumentOwnership.UNOWNED) {
            throw guard.unowned(operation, now);
        }
        if (ownership == DocumentOwnership.BLOCKED) {
            return false;
        }
        keyAfter.ifPresent(key -> guard.wrote(now, key, after.get().size()));
        if (keyAfter.isEmpty() || Arrays.equals(keyBefore.get(), keyAfter.get())) {
            return true;
        }
        if (many) {
            throw INVALID_OPTIONS.because(
                    "Multi-update operations are not allowed when updating the shard key field. Update one "
                            + "document at a time.");
        }
        return switch (DocumentOwnership.of(now, collection, keyAfter)) {
            case OWNED -> {
                if (!unit.primary()
                        .fences()
                        .admitKeyChange(
                                collection.ident(), id, operation.deadline().clock())) {
                    throw DocumentOwnership
                            .wouldChangeOwningShard(); // The router repeats it until the fence has ended.
                }
                yield true;
            }
            case BLOCKED -> false;
            case UNOWNED -> throw DocumentOwnership.wouldChangeOwningShard();
        };
    }

    /** Locks and checks the new unique keys, and adds the edited documents to the unit. */
    private void addChanges() {
        List<IndexKey> fresh = new ArrayList<>();
        edited.forEach(each -> fresh.addAll(newUniqueKeys(each)));
        Optional<ShardKeyChange> keyChange = shardKeyChange();
        keyChange.ifPresent(change -> fresh.add(change.lock()));
        ChangeList changes = unit.changes();
        recorded.session().discardResults();
        recorded.attributeChanges(0, changes, operation);
        changes.setEdit(edit);
        if (!edited.isEmpty()) {
            recorded.recordResult(0, new EditOutcome(matched, edited.size(), Optional.empty(), lastBefore, lastAfter));
        }
        if (fresh.isEmpty()) {
            edited.forEach(each -> add(changes, each));
            return;
        }
        if (!isBatch) {
            locks.keys(fresh, operation);
        }
        keyChange.ifPresent(change -> change.check(unit.snapshot()));
        try (UniqueCheck unique = UniqueCheck.of(unit.snapshot(), collection)) {
            for (Edited each : edited) {
                if (each.after.isPresent()) {
                    unique.take(each.id, each.keysAfter, each.keysBefore);
                } else {
                    unique.free(each.id, each.keysBefore);
                }
                add(changes, each);
            }
        }
    }

    /** Only an update of one document can change a shard key. */
    private Optional<ShardKeyChange> shardKeyChange() {
        if (many || edited.isEmpty()) {
            return Optional.empty();
        }
        Edited only = edited.getFirst();
        return only.after.flatMap(after -> ShardKeyChange.of(collection, only.before, after, only.keysAfter));
    }

    private void add(ChangeList changes, Edited each) {
        if (each.after.isPresent()) {
            RecordId target = each.id;
            if (collection.relocates(each.id, each.after.get())) {
                // The new record needs no lock, because no other writer can find it before this proposal is applied.
                target = unit.primary().nextRecord(collection, each.after.get());
                relocated = true;
            }
            changes.update(
                    collection, each.id, target, each.before, each.after.get(), each.keysBefore, each.keysAfter, true);
        } else {
            changes.delete(collection, each.id, each.before, each.keysBefore, true);
        }
    }

    @Override
    public RawDocument postImage() {
        return lastAfter.orElseThrow();
    }
}
