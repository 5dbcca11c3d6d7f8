package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.storage.RecordWatch;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the documents of a small system collection that have been read, until anything in that collection is written. A read includes
 * every acknowledged write. The server chooses the IDs, so there are only a few. Thread-safe.
 */
@NullMarked
public final class CachedDocuments {
    /** The watch starts before the first read, so it reports every write that a document lacks. */
    private record Contents(int ident, RecordWatch watch, Map<BsonValue, Optional<RawDocument>> documents) {
        boolean isCurrent(CollectionEntry collection) {
            return ident == collection.ident() && !watch.hasAnyChanged();
        }
    }

    private final Snapshots snapshots;
    private final Namespace namespace;
    private volatile @Nullable Contents contents;

    public CachedDocuments(Snapshots snapshots, Namespace namespace) {
        this.snapshots = snapshots;
        this.namespace = namespace;
    }

    public Optional<RawDocument> find(BsonValue id) {
        CollectionEntry collection = snapshots.catalog().find(namespace).orElse(null);
        if (collection == null) {
            return Optional.empty();
        }
        Contents known = contents;
        if (known == null || !known.isCurrent(collection)) {
            known = renew(collection);
        }
        Optional<RawDocument> document = known.documents().get(id);
        if (document == null) {
            document = read(id);
            known.documents().put(id, document);
        }
        return document;
    }

    private synchronized Contents renew(CollectionEntry collection) {
        Contents former = contents;
        if (former != null && former.isCurrent(collection)) {
            return former;
        }
        Contents empty =
                new Contents(collection.ident(), snapshots.watchRecords(collection), new ConcurrentHashMap<>());
        contents = empty;
        if (former != null) {
            former.watch().close();
        }
        return empty;
    }

    private Optional<RawDocument> read(BsonValue id) {
        try (Snapshot snapshot = snapshots.open()) {
            return snapshot.find(namespace)
                    .flatMap(entry -> Lookup.byId(snapshot, entry, KeyString.of(id)))
                    .map(found -> found.document().compact());
        }
    }
}
