package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.View;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Optional;

/**
 * Takes the oldest documents of a capped collection away while it is over its bounds: in the proposal that inserts others,
 * and in further ones where those are too many for it. The collection is locked exclusively. Safe for many threads.
 */
public final class CappedTrim {
    private final WriteParts parts;

    CappedTrim(WriteParts parts) {
        this.parts = parts;
    }

    /** Brings a collection within its bounds. */
    public void trim(CollectionEntry collection, Operation operation) {
        boolean more = true;
        Namespace name = collection.namespace();
        while (more) {
            LockSet locks = parts.terms().current().locks().begin().collection(name, true, operation);
            boolean proposed = false;
            try (View view = parts.views().open()) {
                Optional<CollectionEntry> now = view.catalog().byIdent(collection.ident());
                if (now.isPresent() && !now.get().namespace().equals(name)) {
                    name = now.get().namespace(); // It was renamed, so the lock does not cover it.
                    continue;
                }
                ChangeList changes = parts.changes();
                more = now.isPresent() && evict(view, now.get(), 0, 0, changes);
                proposed = true;
                parts.proposer().propose(locks, changes, operation);
            } finally {
                if (!proposed) {
                    locks.close();
                }
            }
        }
    }

    /**
     * Adds the deletion of the oldest documents to a proposal that adds others.
     *
     * @param view what is stored, under the lock
     * @param documents how many the proposal adds
     * @param added bytes of those
     * @return whether there is more to take than one proposal should
     */
    public boolean evict(View view, CollectionEntry collection, long documents, long added, ChangeList changes) {
        if (collection.capped().isEmpty()) {
            return false;
        }
        CollectionEntry.Capped bounds = collection.capped().get();
        Totals totals = view.totals(collection);
        long bytes = totals.bytes() + added;
        long count = totals.documents() + documents;
        if (!bounds.isOver(bytes, count)) {
            return false;
        }
        int evicted = 0;
        long fullBytes = changes.bytes() + WriteLimits.PROPOSAL_KEY_BYTES;
        changes.under(Optional.empty());
        try (Rows rows = view.records(collection)) {
            for (boolean on = rows.first(); on && bounds.isOver(bytes, count); on = rows.next()) {
                if (evicted++ == WriteLimits.PROPOSAL_DOCUMENTS || changes.bytes() > fullBytes) {
                    return true;
                }
                RecordId id = RecordStore.recordId(rows.key());
                RawDocument document = RawDocument.of(rows.value());
                changes.delete(
                        collection,
                        id,
                        document,
                        parts.indexer().keys(collection, document),
                        View.owns(collection, document));
                bytes -= document.size();
                count--;
            }
        }
        return bounds.isOver(bytes, count);
    }
}
