package io.ostraka.node.migration;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.KeyLookup;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonValue;

/**
 * What one donor of a resharding sends to one recipient, written below the command path into a collection nobody sees
 * yet. Nothing is owned or checked for unique keys. A document is found again by its {@code _id} among those of the same
 * donor, which sends no rows about one that several of its documents have: their RecordIds are those that leave the donor's place as remainder, so no map from records there to records here
 * is stored, and equal {@code _id}s of two donors never touch. One thread.
 */
public final class ReshardWriter {
    /**
     * Which donor's.
     *
     * @param target the collection here; it must exist, and nobody else writes to it but the streams of other donors
     * @param progress an internal collection of this stream alone, for how far it is
     * @param place the donor's among all donors, from 0
     * @param donors how many there are
     */
    public record Stream(Namespace target, Namespace progress, int place, int donors) {
        public Stream {
            Check.that(place >= 0 && place < donors, "a donor's place is among the donors");
        }
    }

    /** A change of the donor. */
    public sealed interface Copied {
        /** A document of a page: of all pages together each comes once. */
        record Listed(RawDocument document) implements Copied {}

        /** The document is there now. */
        record Put(RawDocument document) implements Copied {}

        /** The document of an {@code _id} is gone there, or belongs to another recipient. */
        record Gone(BsonValue id) implements Copied {}
    }

    /**
     * What one call wrote.
     *
     * @param shared {@code _id}s that another document has here as well, at least while this was written
     */
    public record Written(int inserted, int updated, int deleted, List<BsonValue> shared) {}

    private final WriteParts parts;
    private final Stream stream;
    private long last = -1;

    public ReshardWriter(WriteParts parts, Stream stream) {
        this.parts = parts;
        this.stream = stream;
    }

    /**
     * Applies the donor's documents in order, and stores how far it is, in one proposal.
     *
     * @param progress the document that says so
     */
    public Written apply(List<Copied> changes, RawDocument progress, Operation operation) {
        if (parts.views().catalog().find(stream.progress).isEmpty()) {
            boolean unused = new CollectionWriter(parts).createImplicitly(stream.progress, operation);
        }
        parts.proposer().checkDisk();
        Term term = parts.terms().current();
        LockSet locks = term.locks().begin().collections(List.of(stream.target), List.of(stream.progress), operation);
        boolean proposed = false;
        try (View view = parts.views().open()) {
            Batch batch = new Batch(view);
            changes.forEach(batch::take);
            batch.store(term, progress);
            proposed = true;
            parts.proposer().propose(locks, batch.changes, operation);
            return new Written(batch.inserted, batch.updated, batch.deleted, batch.shared);
        } finally {
            if (!proposed) {
                locks.close();
            }
        }
    }

    /** Whether several documents here have an {@code _id}. */
    public boolean isShared(BsonValue value) {
        try (View view = parts.views().open()) {
            CollectionEntry target = view.catalog().get(stream.target);
            KeyString id = idKey(target, value);
            int found = 0;
            try (KeyLookup equal = view.lookup(target.idIndex())) {
                for (boolean on = equal.first(id.bytes()); on; on = equal.next()) {
                    found++;
                }
            }
            return found > 1;
        }
    }

    private KeyString idKey(CollectionEntry target, BsonValue value) {
        RawDocument named = new RawBuilder(64).put("_id", value).build();
        return parts.indexer().keys(target.idIndex(), named).keys().iterator().next();
    }

    /** A number no document of this donor has here. */
    private RecordId next(View view, CollectionEntry target) {
        if (last < 0) {
            last = new RecordStore(target.ident())
                    .last(view.store())
                    .map(id -> id.number() / stream.donors)
                    .orElse(0L);
        }
        last++;
        return RecordId.of(last * stream.donors + stream.place);
    }

    /** One call being evaluated. */
    private final class Batch {
        private final View view;
        private final CollectionEntry target;
        private final ChangeList changes = new ChangeList(parts.clock().wallMillis(), true);
        private final Map<KeyString, List<RecordId>> here = new HashMap<>();
        private final Map<RecordId, RawDocument> now = new HashMap<>();
        private final List<BsonValue> shared = new ArrayList<>();
        private int inserted;
        private int updated;
        private int deleted;

        Batch(View view) {
            this.view = view;
            this.target = view.catalog().get(stream.target);
        }

        void take(Copied copied) {
            switch (copied) {
                case Copied.Listed(var document) -> put(document, true);
                case Copied.Put(var document) -> put(document, false);
                case Copied.Gone(var id) -> gone(id);
            }
        }

        private RawDocument present(RecordId id) {
            return now.computeIfAbsent(id, asked -> view.document(target, asked).orElseThrow());
        }

        private void put(RawDocument document, boolean listed) {
            List<DocumentKeys> keys = parts.indexer().keys(target, document);
            KeyString id = keys.getFirst().keys().iterator().next();
            List<RecordId> had = here.computeIfAbsent(id, _ -> find(id, document.get("_id")));
            if (had.isEmpty() || listed) {
                if (!had.isEmpty()) {
                    shared.add(document.get("_id")); // or the first was deleted since, of which a row will tell
                }
                RecordId fresh = next(view, target);
                changes.copy(target, fresh, document, keys);
                had.add(fresh);
                now.put(fresh, document);
                inserted++;
            } else {
                RecordId record = had.getFirst();
                RawDocument before = present(record);
                List<DocumentKeys> keysBefore = parts.indexer().keys(target, before);
                changes.copyOver(target, record, before, document, keysBefore, keys);
                now.put(record, document);
                updated++;
            }
        }

        private void gone(BsonValue value) {
            KeyString id = idKey(target, value);
            List<RecordId> had = here.computeIfAbsent(id, _ -> find(id, value));
            for (RecordId record : had) {
                RawDocument before = present(record);
                changes.uncopy(target, record, before, parts.indexer().keys(target, before));
                deleted++;
            }
            had.clear();
        }

        /** The records this donor's documents of an {@code _id} have here: hardly ever more than one. */
        private List<RecordId> find(KeyString id, BsonValue value) {
            List<RecordId> mine = new ArrayList<>(1);
            try (KeyLookup equal = view.lookup(target.idIndex())) {
                for (boolean on = equal.first(id.bytes()); on; on = equal.next()) {
                    RecordId record = equal.record();
                    if (record.number() % stream.donors == stream.place) {
                        mine.add(record);
                    } else {
                        shared.add(value);
                    }
                }
            }
            return mine;
        }

        void store(Term term, RawDocument progress) {
            CollectionEntry collection = view.catalog().get(stream.progress);
            List<DocumentKeys> keys = parts.indexer().keys(collection, progress);
            try (Rows rows = view.records(collection)) {
                if (rows.first()) {
                    // The only one there is, of the same _id.
                    changes.bookAgain(
                            collection, RecordStore.recordId(rows.key()), RawDocument.of(rows.value()), progress);
                } else {
                    changes.book(collection, term.nextRecord(collection), progress, keys);
                }
            }
        }
    }
}
