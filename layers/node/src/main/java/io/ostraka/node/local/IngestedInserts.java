package io.ostraka.node.local;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.PostImage;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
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
    static OplogRow complete(OplogRow row, View view) {
        OplogRow.Header header = row.header();
        if (header.kind() != OplogRow.Kind.INSERT || row.postImage().isPresent()) {
            return row;
        }
        Optional<RawDocument> current =
                header.collection().flatMap(view.catalog()::find).flatMap(collection -> find(header, collection, view));
        return new OplogRow(
                row.time(),
                row.ticks(),
                row.number(),
                row.term(),
                current.isPresent() ? header : deleted(header),
                current.map(PostImage.Whole::new),
                row.before());
    }

    /** A shard key update gives a document another record. */
    private static Optional<RawDocument> find(OplogRow.Header insert, CollectionEntry collection, View view) {
        return view.document(collection, insert.recordId().orElseThrow()).or(() -> {
            KeyString id = collection
                    .collation()
                    .key(insert.documentKey().orElseThrow().find("_id"));
            return Lookup.all(view, collection, id).stream().findFirst().map(Lookup.Found::document);
        });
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
                true,
                false,
                Optional.of(message),
                insert.wallMillis());
    }
}
