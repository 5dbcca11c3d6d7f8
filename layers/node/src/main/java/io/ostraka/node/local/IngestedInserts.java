package io.ostraka.node.local;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.PostImage;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Completes the oplog entries of documents that a migration ingested, which store only their keys. Replaying the later entries over
 * the current document converges, as it does after {@code mongodump --oplog}.
 */
@NullMarked
final class IngestedInserts {
    private IngestedInserts() {}

    /** Returns an ingested insert with its current document, or as a no-op if that is gone. Other entries are unchanged. */
    static OplogRow complete(OplogRow row, Snapshot snapshot) {
        OplogRow.Header header = row.header();
        if (header.kind() != OplogRow.Kind.INSERT || row.postImage().isPresent()) {
            return row;
        }
        Optional<RawDocument> current = header.collection()
                .flatMap(snapshot.catalog()::find)
                .flatMap(collection -> find(header, collection, snapshot));
        return new OplogRow(
                row.time(),
                row.ticks(),
                row.number(),
                row.term(),
                current.isPresent() ? header : deleted(header),
                current.map(PostImage.Whole::new),
                row.before());
    }

    /**
     * The entry's record ID is only a hint. A shard key update gives a document another record, and a shard that drops a collection
     * and receives it again reuses the numbers under the same UUID. The record cache must not be asked for such an ID.
     */
    private static Optional<RawDocument> find(OplogRow.Header insert, CollectionEntry collection, Snapshot snapshot) {
        KeyString id = idOf(insert.documentKey().orElseThrow(), collection);
        byte[] key = new RecordStore(collection.ident()).key(insert.recordId().orElseThrow());
        return Optional.ofNullable(snapshot.store().stored(Family.RECORDS, key))
                .map(RawDocument::of)
                .filter(document -> Arrays.equals(idOf(document, collection).bytes(), id.bytes()))
                .or(() -> Lookup.all(snapshot, collection, id).stream()
                        .findFirst()
                        .map(StoredRecord::document));
    }

    private static KeyString idOf(RawDocument document, CollectionEntry collection) {
        return collection.collation().key(document.find("_id"));
    }

    private static OplogRow.Header deleted(OplogRow.Header insert) {
        RawDocument message = new RawBuilder(128)
                .put("msg", "A migrated document has since been deleted")
                .put("documentKey", insert.documentKey().orElseThrow())
                .build();
        return new OplogRow.Header(
                OplogRow.Kind.NOOP,
                insert.namespace(),
                insert.collection(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                true,
                false,
                Optional.of(message),
                insert.wallMillis());
    }
}
