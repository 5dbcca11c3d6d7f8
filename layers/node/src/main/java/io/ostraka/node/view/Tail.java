package io.ostraka.node.view;

import static io.ostraka.core.error.ErrorCode.CAPPED_POSITION_LOST;
import static io.ostraka.core.error.ErrorCode.QUERY_PLAN_KILLED;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.execute.Source;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import java.util.Objects;
import java.util.Optional;

/**
 * A place in a capped collection, from which on documents are read again and again. It moves with every record that is
 * looked at, whether it is one that is wanted or not. One thread at a time.
 */
public final class Tail {
    private final ReadableCollection collection;
    private Optional<RecordId> last = Optional.empty();

    /** Identifies the last document, because a new primary reuses the record IDs of deleted newest documents. */
    private int lastIdHash;

    /** @param collection as it was when the tail was opened */
    public Tail(ReadableCollection collection) {
        this.collection = collection;
    }

    /** Whether any record has been looked at. */
    public boolean hasBegun() {
        return last.isPresent();
    }

    /** The collection as it is in a snapshot. @throws io.ostraka.core.error.CommandException 175 QueryPlanKilled if it is gone */
    public ReadableCollection present(Snapshot snapshot) {
        if (snapshot.shown(collection).isPresent()) {
            return collection;
        }
        ReadableCollection now = snapshot.catalog()
                .byIdent(collection.ident())
                .orElseThrow(() -> QUERY_PLAN_KILLED.because("collection dropped. UUID %s", collection.uuid()));
        if (!now.namespace().equals(collection.namespace())) {
            throw QUERY_PLAN_KILLED.because(
                    "collection renamed from '%s' to '%s'. UUID %s",
                    collection.namespace(), now.namespace(), collection.uuid());
        }
        return now;
    }

    /**
     * What is behind the place, in a snapshot. Only walks over records are for it.
     *
     * @param filter what documents are held against
     * @throws io.ostraka.core.error.CommandException 136 CappedPositionLost if the record there is deleted: others may be, unseen
     */
    public Source source(Snapshot snapshot, ReadableCollection now, Filter filter) {
        TailedSource source = snapshot.shown(now)
                .map(shown -> shown.source(snapshot, filter))
                .orElseGet(() -> new CollectionSource(snapshot, now));
        if (last.isEmpty()) {
            snapshot.scanned(now, true);
        }
        boolean stored = source instanceof CollectionSource;
        last.filter(id -> !(stored ? hasLastDocument(snapshot, now, id) : source.isThere(id)))
                .ifPresent(id -> {
                    throw CAPPED_POSITION_LOST.because(
                            "CollectionScan died due to position in capped collection being deleted. Last seen record id:"
                                    + " RecordId(%s)",
                            id);
                });
        return new Behind(source);
    }

    private boolean hasLastDocument(Snapshot snapshot, ReadableCollection now, RecordId id) {
        return snapshot.document(now, id)
                .filter(document -> idHash(document) == lastIdHash)
                .isPresent();
    }

    private static int idHash(RawDocument document) {
        return Objects.hashCode(document.get("_id"));
    }

    private final class Behind implements Source {
        private final TailedSource source;

        Behind(TailedSource source) {
            this.source = source;
        }

        @Override
        public Walk<Stored> records(boolean backwards) {
            Walk<Stored> records = source.recordsAfter(last);
            return new Walk<>() {
                @Override
                public Stored next() {
                    Stored next = records.next();
                    if (next != null) {
                        last = Optional.of(next.id());
                        lastIdHash = source instanceof CollectionSource ? idHash(next.document()) : 0;
                    }
                    return next;
                }

                @Override
                public void close() {
                    records.close();
                }
            };
        }

        @Override
        public Walk<Entry> entries(IndexDefinition index, IndexKeyRange range, boolean backwards) {
            throw new IllegalStateException("a tail is read in its natural order");
        }

        @Override
        public Optional<RawDocument> fetch(RecordId id) {
            return source.fetch(id);
        }

        @Override
        public boolean owns(RawDocument document) {
            return source.owns(document);
        }
    }
}
