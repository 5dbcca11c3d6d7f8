package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Snapshot;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Deletes the oldest documents of a capped collection that exceeds its limits. */
@NullMarked
public final class CappedEviction {
    private CappedEviction() {}

    /** Brings a collection within its limits, in as many units as that takes. */
    public static void evictAll(WriteUnits units, CollectionEntry collection, Operation operation) {
        Namespace name = collection.namespace();
        boolean more = true;
        while (more) {
            try (WriteUnit unit = units.begin()) {
                unit.locks().collection(name, true, operation);
                Optional<CollectionEntry> now = unit.catalog().byIdent(collection.ident());
                if (now.isPresent() && !now.get().namespace().equals(name)) {
                    name = now.get().namespace(); // It was renamed, so the lock does not cover it.
                    continue;
                }
                more = now.isPresent() && evict(unit, now.get(), 0, 0);
                unit.commit(operation);
            }
        }
    }

    /**
     * Adds the deletions that make room for a unit's inserts. The unit holds the collection's exclusive lock.
     *
     * @return whether more documents must be deleted than fit in one unit
     */
    public static boolean evict(WriteUnit unit, CollectionEntry collection, long addedDocuments, long addedBytes) {
        if (collection.capped().isEmpty()) {
            return false;
        }
        CollectionEntry.Capped limits = collection.capped().get();
        Snapshot snapshot = unit.snapshot();
        Totals totals = snapshot.totals(collection);
        long bytes = totals.bytes() + addedBytes;
        long count = totals.documents() + addedDocuments;
        if (!limits.isOver(bytes, count)) {
            return false;
        }
        ChangeList changes = unit.changes();
        int evicted = 0;
        long fullBytes = changes.bytes() + WriteLimits.PROPOSAL_KEY_BYTES;
        changes.setStatement(Optional.empty());
        try (RecordCursor rows = snapshot.stored(collection).scan()) {
            while (rows.next() && limits.isOver(bytes, count)) {
                if (evicted++ == WriteLimits.PROPOSAL_DOCUMENTS || changes.bytes() > fullBytes) {
                    return true;
                }
                RecordId id = rows.id();
                RawDocument document = rows.document();
                changes.delete(
                        collection, id, document, unit.keys(collection, document), Snapshot.owns(collection, document));
                bytes -= document.size();
                count--;
            }
        }
        return limits.isOver(bytes, count);
    }
}
