package io.ostraka.sharding.state;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Reads internal collections of a member, which are small. */
@NullMarked
public final class StoredRows {
    private StoredRows() {}

    /** All documents of a collection; none where it does not exist. */
    public static List<BsonDocument> all(Snapshot snapshot, Namespace namespace) {
        List<BsonDocument> documents = new ArrayList<>();
        Optional<CollectionEntry> entry = snapshot.find(namespace);
        if (entry.isPresent()) {
            try (RecordCursor rows = snapshot.stored(entry.get()).scan()) {
                while (rows.next()) {
                    documents.add(rows.document().toBson());
                }
            }
        }
        return documents;
    }

    /** The document of an {@code _id}. */
    public static Optional<BsonDocument> get(Snapshot snapshot, Namespace namespace, BsonValue id) {
        return snapshot.find(namespace)
                .flatMap(entry -> Lookup.byId(snapshot, entry, KeyString.of(id)))
                .map(found -> found.document().toBson());
    }
}
