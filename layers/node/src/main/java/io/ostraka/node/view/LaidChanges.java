package io.ostraka.node.view;

import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Overlay;
import io.ostraka.storage.RecordStore;
import java.util.List;

/** Changes that are not in a View, laid over it, as if they had been applied. */
public final class LaidChanges {
    private LaidChanges() {}

    /**
     * Adds the rows of changes to an overlay. Counters stay as they are.
     *
     * @return the catalog after them; the same object where they change none
     */
    public static Catalog lay(List<Change> changes, Overlay overlay, Catalog catalog) {
        Catalog after = catalog;
        for (Change change : changes) {
            switch (change) {
                case Change.PutRecord(var collection, var id, var document) ->
                    overlay.put(Family.RECORDS, new RecordStore(collection).key(id), document.toByteArray());
                case Change.DeleteRecord(var collection, var id) ->
                    overlay.delete(Family.RECORDS, new RecordStore(collection).key(id));
                case Change.PutEntry(var index, var key, var id, var _) ->
                    overlay.put(Family.INDEX, new IndexStore(index).key(key.bytes(), id), key.typeBits());
                case Change.DeleteEntry(var index, var key, var id, var _) ->
                    overlay.delete(Family.INDEX, new IndexStore(index).key(key.bytes(), id));
                case Change.OfCatalog(var inner) -> after = after.with(inner);
                case Change.PatchRecord _ -> throw new IllegalStateException("only the log has patches");
                case Change.PutStamped _ ->
                    throw new IllegalStateException("only the server's own records get the time of their proposal");
                case Change.Count _,
                        Change.Purge _,
                        Change.SealRows _,
                        Change.Ingest _,
                        Change.EventStep _,
                        Change.SeparateEntries _,
                        Change.Row _,
                        Change.DocumentRow _,
                        Change.TruncateOplog _,
                        Change.RedoLease _ -> {}
            }
        }
        return after;
    }
}
