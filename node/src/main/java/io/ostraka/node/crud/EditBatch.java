package io.ostraka.node.crud;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.session.StatementRecorder;
import io.ostraka.node.view.PresentView;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.query.execute.Row;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Combines the leading by-{@code _id} statements of a batch into one proposal, so that they share a disk sync. The
 * result equals running them in order. It stops before a statement that needs another lock or shard, or that fails;
 * that statement runs alone. Single-use and not thread-safe.
 */
@NullMarked
final class EditBatch {
    /** A statement's target: an existing document, a document to insert, or nothing. */
    private record Found(Editor.One statement, Optional<Row> row, Optional<Fresh> fresh) {}

    /** A document that an upsert inserts. */
    private record Fresh(RecordId id, RawDocument document, List<DocumentKeys> keys, Optional<byte[]> shardKey) {}

    private final WriteParts parts;
    private final Namespace namespace;
    private final StatementRecorder recorded;
    private final PresentView present;
    private final Operation operation;
    private final ChangeList changes;
    private long bytes;

    EditBatch(
            WriteParts parts,
            Namespace namespace,
            StatementRecorder recorded,
            PresentView present,
            Operation operation) {
        this.parts = parts;
        this.namespace = namespace;
        this.recorded = recorded;
        this.present = present;
        this.operation = operation;
        changes = parts.changes();
    }

    /**
     * Runs the statements.
     *
     * @return the outcomes of the leading statements; empty if the first must run alone
     * @throws CommandException if the proposal was rejected or its outcome is unknown, which affects all statements
     */
    List<EditOutcome> run(List<Editor.One> statements) {
        operation.checkAlive(); // Do not continue after a batch whose outcome is unknown.
        Term term = parts.terms().current();
        LockSet locks = term.locks().begin().collection(namespace, false, operation);
        boolean proposed = false;
        try {
            Optional<CollectionEntry> collection = parts.views().catalog().find(namespace);
            if (collection.isEmpty()) {
                return List.of();
            }
            List<EditOutcome> outcomes = evaluate(term, collection.get(), statements, locks);
            present.close();
            recorded.session().addTo(changes, collection.get().uuid(), locks);
            proposed = true;
            parts.proposer().propose(locks, changes, operation);
            return outcomes;
        } finally {
            if (!proposed) {
                recorded.session().undo();
                present.close();
                locks.close();
            }
        }
    }

    private List<EditOutcome> evaluate(
            Term term, CollectionEntry collection, List<Editor.One> statements, LockSet locks) {
        List<EditOutcome> outcomes = new ArrayList<>();
        recorded.session().undo();
        try {
            if (!statements.stream().allMatch(each -> each.edit().frees())) {
                parts.proposer().checkDisk();
            }
            List<Found> found = find(term, collection, statements);
            lock(collection, found, locks);
            View view = present.get(); // Includes writes that held these locks earlier.
            try (UniqueCheck unique = UniqueCheck.of(view, collection)) {
                for (Found each : found) {
                    int place = outcomes.size();
                    Optional<EditOutcome> outcome = each.fresh().isPresent()
                            ? insert(unique, collection, place, each.fresh().get())
                            : edit(view, collection, place, each);
                    if (outcome.isEmpty()) {
                        break;
                    }
                    outcomes.add(outcome.get()); // Its changes are already in the proposal, whatever the size.
                    if (bytes > WriteLimits.PROPOSAL_BYTES) {
                        break;
                    }
                }
            }
        } catch (CommandException itsOwnTurn) {
            operation.checkAlive();
        }
        return outcomes;
    }

    /** Locks existing documents, then new ones (which have higher RecordIds), then their keys. */
    private void lock(CollectionEntry collection, List<Found> found, LockSet locks) {
        Map<RecordId, Optional<byte[]>> inOrder = new TreeMap<>();
        List<IndexKey> keys = new ArrayList<>();
        for (Found each : found) {
            each.row().ifPresent(row -> inOrder.put(row.id(), DocumentOwnership.shardKey(collection, row.document())));
            each.fresh().ifPresent(fresh -> {
                inOrder.put(fresh.id(), fresh.shardKey());
                keys.addAll(UniqueCheck.toLock(fresh.keys()));
            });
        }
        inOrder.forEach((id, shardKey) -> locks.document(collection.ident(), id, shardKey, operation));
        if (!keys.isEmpty()) {
            locks.keys(keys, operation);
        }
    }

    /** Finds each document at most once, because a second edit must see the result of the first. */
    private List<Found> find(Term term, CollectionEntry collection, List<Editor.One> statements) {
        View view = present.get();
        Optional<CollectionEntry> seen = view.find(namespace);
        parts.checkWrite(operation, namespace, seen);
        List<Found> found = new ArrayList<>();
        Map<RecordId, Row> rows = new HashMap<>();
        if (seen.isEmpty() || seen.get().ident() != collection.ident()) {
            return found;
        }
        seen.get().checkIsCollection();
        boolean inserts = false;
        for (Editor.One each : statements) {
            if (!each.selection().isById(collection)) {
                break;
            }
            Optional<Row> row = each.selection().first(view, seen.get());
            // An earlier statement may insert the missing document.
            boolean ownTurn = row.map(known -> rows.put(known.id(), known) != null)
                    .orElse(each.upsert().isPresent() ? collection.capped().isPresent() : inserts);
            if (ownTurn) {
                break;
            }
            try {
                Optional<Fresh> fresh = row.isPresent()
                        ? Optional.empty()
                        : each.upsert().map(made -> fresh(term, collection, made.get()));
                inserts |= fresh.isPresent();
                found.add(new Found(each, row, fresh));
            } catch (CommandException itsOwnTurn) {
                break;
            }
        }
        return found;
    }

    private Fresh fresh(Term term, CollectionEntry collection, RawDocument made) {
        RawDocument document = parts.prepare(collection, made);
        parts.validators().check(collection, document);
        return new Fresh(
                term.nextRecord(collection),
                document,
                parts.indexer().keys(collection, document),
                DocumentOwnership.shardKey(collection, document));
    }

    /** Evaluates an upsert; empty if it must run alone. Throws DuplicateKey if the document was inserted meanwhile. */
    private Optional<EditOutcome> insert(UniqueCheck unique, CollectionEntry collection, int place, Fresh fresh) {
        CollectionEntry now = unique.collection();
        if (DocumentOwnership.of(now, collection, fresh.shardKey()) != DocumentOwnership.OWNED) {
            return Optional.empty();
        }
        unique.take(fresh.id(), fresh.keys(), List.of());
        recorded.under(place, changes);
        changes.insert(now, fresh.id(), fresh.document(), fresh.keys(), true);
        int size = fresh.document().size();
        fresh.shardKey().ifPresent(key -> parts.guard().wrote(now, key, size));
        bytes += size;
        EditOutcome outcome = new EditOutcome(fresh.document());
        recorded.did(place, outcome);
        return Optional.of(outcome);
    }

    /** Evaluates an edit; empty if it must run alone. */
    private Optional<EditOutcome> edit(View view, CollectionEntry collection, int place, Found found) {
        if (found.row().isEmpty()) {
            recorded.idle(place, EditOutcome.NOTHING);
            return Optional.of(EditOutcome.NOTHING);
        }
        RecordId id = found.row().get().id();
        RawDocument before = found.row().get().document();
        Edit edit = found.statement().edit();
        if (!view.document(collection, id).equals(Optional.of(before))) {
            return Optional.empty();
        }
        Optional<RawDocument> after = edit.applyIn(collection, before);
        if (!staysHere(collection, before, after)) {
            return Optional.empty();
        }
        if (!edit.modifies(before, after)) {
            EditOutcome same = new EditOutcome(1, 0, Optional.empty(), Optional.of(before), after);
            recorded.idle(place, same);
            return Optional.of(same);
        }
        after.ifPresent(document -> {
            EditGroup.checkSize(document);
            parts.validators().check(collection, before, document);
        });
        List<DocumentKeys> keysBefore = parts.indexer().keys(collection, before);
        List<DocumentKeys> keysAfter = after.map(document -> parts.indexer().keys(collection, document))
                .orElse(List.of());
        if (takesKeys(keysBefore, keysAfter)) {
            return Optional.empty();
        }
        recorded.under(place, changes);
        changes.editedBy(edit);
        if (after.isPresent()) {
            changes.update(collection, id, before, after.get(), keysBefore, keysAfter, true);
        } else {
            changes.delete(collection, id, before, keysBefore, true);
        }
        bytes += before.size() + after.map(RawDocument::size).orElse(0);
        EditOutcome outcome = new EditOutcome(1, 1, Optional.empty(), Optional.of(before), after);
        recorded.did(place, outcome);
        return Optional.of(outcome);
    }

    private static boolean takesKeys(List<DocumentKeys> before, List<DocumentKeys> after) {
        List<IndexKey> fresh = new ArrayList<>();
        for (int i = 0; i < after.size(); i++) {
            UniqueCheck.toLock(after.get(i), before.get(i).keys(), fresh);
        }
        return !fresh.isEmpty();
    }

    private boolean staysHere(CollectionEntry collection, RawDocument before, Optional<RawDocument> after) {
        Optional<byte[]> key = DocumentOwnership.shardKey(collection, before);
        CollectionEntry now =
                parts.views().catalog().byIdent(collection.ident()).orElse(collection);
        if (DocumentOwnership.of(now, collection, key) != DocumentOwnership.OWNED) {
            return false;
        }
        if (key.isPresent() && after.isPresent()) {
            if (!Arrays.equals(
                    key.get(),
                    DocumentOwnership.shardKey(collection, after.get()).orElseThrow())) {
                return false;
            }
            parts.guard().wrote(now, key.get(), after.get().size());
        }
        return true;
    }
}
