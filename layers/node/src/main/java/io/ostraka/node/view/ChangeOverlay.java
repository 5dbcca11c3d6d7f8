package io.ostraka.node.view;

import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Change;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Overlay;
import io.ostraka.storage.RecordStore;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Makes uncommitted changes visible to the writer that made them. */
@NullMarked
public final class ChangeOverlay {
    private ChangeOverlay() {}

    /**
     * Adds the records and index entries of changes to an overlay. It leaves the counters unchanged.
     *
     * @return the catalog after the changes, which is the same object if they do not affect it
     */
    public static Catalog apply(List<Change> changes, Overlay overlay, Catalog catalog) {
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
