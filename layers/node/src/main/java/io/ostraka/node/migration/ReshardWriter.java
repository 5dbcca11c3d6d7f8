package io.ostraka.node.migration;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.TablePacker;
import io.ostraka.node.write.UnsortedSeries;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.storage.KeyLookup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Writes one resharding donor's documents into the recipient's temporary collection, without ownership or uniqueness
 * checks. A RecordId modulo the donor count identifies the donor, so equal {@code _id}s of two donors never collide
 * and no record mapping is stored. A donor sends no oplog entries for an {@code _id} that several of its documents
 * share. A retained layout has its own RecordIds, so there the current shard key identifies the donor. Not thread-safe.
 */
@NullMarked
public final class ReshardWriter {
    /**
     * One donor's stream.
     *
     * @param target the existing temporary collection, which only donor streams write
     * @param progress the internal collection that holds this stream's progress, unless it need not resume
     * @param place the donor's zero-based index
     * @param donors the number of donors
     * @param donorRanges what the donor owns, if the target is a retained layout
     */
    public record Stream(
            Namespace target, Optional<Namespace> progress, int place, int donors, Optional<Ownership> donorRanges) {
        public Stream {
            Check.that(place >= 0 && place < donors, "a donor's place is among the donors");
        }
    }

    /**
     * The result of a batch.
     *
     * @param shared the {@code _id}s that another document also had during the write
     */
    public record Written(int inserted, int updated, int deleted, List<BsonValue> shared) {
        Written plus(Written other) {
            List<BsonValue> both = new ArrayList<>(shared);
            both.addAll(other.shared);
            return new Written(inserted + other.inserted, updated + other.updated, deleted + other.deleted, both);
        }
    }

    /** Clients' writes wait while a table is applied, and its index entries take most of that time. */
    private static final int TABLE_ENTRIES = 14_000;

    private final WriteUnits units;
    private final CollectionWriter collections;
    private final TablePacker tables;
    private final Stream stream;
    private long last = -1;

    ReshardWriter(WriteUnits units, CollectionWriter collections, TablePacker tables, Stream stream) {
        this.units = units;
        this.collections = collections;
        this.tables = tables;
        this.stream = stream;
    }

    /**
     * Inserts cloned documents and stores the progress document, in one proposal. It
     * does not look for equal {@code _id}s: the caller scans the index once when cloning has finished.
     */
    public Written insertCloned(List<RawDocument> documents, RawDocument progress, Operation operation) {
        return write(batch -> batch.insertCloned(documents), _ -> progress, true, operation);
    }

    /**
     * Inserts the leading documents of a sorted list as one table, and returns their number. They can be of any donor, so no other
     * writer of the target may be in use yet.
     *
     * @param progress creates the progress document from that number
     */
    public int insertSorted(List<SortedDocument> documents, IntFunction<RawDocument> progress, Operation operation) {
        return write(batch -> batch.insertSorted(documents), progress, true, operation)
                .inserted();
    }

    /** Applies the donor's changes in order, in several proposals if their index entries are large. The last stores the progress document. */
    public Written apply(List<CopiedChange> changes, RawDocument progress, Operation operation) {
        return apply(changes, progress, true, operation);
    }

    /** Applies changes as {@link #apply} does, but proposes nothing for deletions that find no document. */
    public Written applyIfEffective(List<CopiedChange> changes, RawDocument progress, Operation operation) {
        return apply(changes, progress, false, operation);
    }

    private Written apply(List<CopiedChange> changes, RawDocument progress, boolean mustStore, Operation operation) {
        Iterator<CopiedChange> rest = changes.iterator();
        Written written = new Written(0, 0, 0, List.of());
        do {
            written = written.plus(write(batch -> batch.takeUntilFull(rest), _ -> progress, mustStore, operation));
        } while (rest.hasNext());
        return written;
    }

    private Written write(
            Consumer<Batch> evaluation, IntFunction<RawDocument> progress, boolean mustStore, Operation operation) {
        stream.progress.filter(name -> units.catalog().find(name).isEmpty()).ifPresent(name -> {
            var _ = collections.createImplicitly(name, operation);
        });
        units.admission().checkDisk();
        try (WriteUnit unit = units.begin()) {
            unit.locks()
                    .collections(
                            List.of(stream.target), stream.progress.stream().toList(), operation);
            Batch batch = new Batch(unit);
            try (KeyLookup _ = batch.equalIds) {
                evaluation.accept(batch);
            }
            boolean stores = !batch.partial && (mustStore || !unit.changes().isEmpty());
            stream.progress.filter(_ -> stores).ifPresent(name -> batch.store(name, progress.apply(batch.inserted)));
            unit.commit(operation);
            // Streams commit concurrently. Of two that insert one _id, the later one sees both documents here.
            batch.shared.addAll(sharedAmong(batch.insertedIds));
            return new Written(batch.inserted, batch.updated, batch.deleted, batch.shared);
        }
    }

    /** Whether several documents here have an {@code _id}. */
    public boolean isShared(BsonValue value) {
        return !sharedAmong(List.of(value)).isEmpty();
    }

    private List<BsonValue> sharedAmong(List<BsonValue> ids) {
        if (ids.isEmpty()) {
            return ids;
        }
        try (LatestSnapshot snapshot = units.newSnapshot()) {
            Snapshot view = snapshot.get();
            CollectionEntry target = view.catalog().get(stream.target);
            try (KeyLookup equal = view.lookup(target.idIndex())) {
                return ids.stream()
                        .filter(id -> equal.first(idKey(target, id).bytes()) && equal.next())
                        .toList();
            }
        }
    }

    private KeyString idKey(CollectionEntry target, BsonValue value) {
        RawDocument named = new RawBuilder(64).put("_id", value).build();
        return units.indexer().keys(target.idIndex(), named).keys().iterator().next();
    }

    /** Allocates a RecordId for this donor. */
    private RecordId next(Snapshot view, CollectionEntry target, RawDocument document) {
        if (last < 0) {
            last = view.highestNumber(target) / stream.donors;
        }
        last++;
        return target.recordId(document, last * stream.donors + stream.place);
    }

    /** The state of one batch. */
    private final class Batch {
        private final Snapshot view;
        private final WriteUnit unit;
        private final PrimaryState primary;
        private final CollectionEntry target;
        private final ChangeList changes;
        private final Map<KeyString, List<RecordId>> here = new HashMap<>();
        private final Map<RecordId, RawDocument> now = new HashMap<>();
        private final List<BsonValue> shared = new ArrayList<>();
        private final List<BsonValue> insertedIds = new ArrayList<>();
        private final KeyLookup equalIds;
        private final UnsortedSeries unsorted;
        private int inserted;
        private int updated;
        private int deleted;
        private boolean partial;

        Batch(WriteUnit unit) {
            this.unit = unit;
            primary = unit.primary();
            changes = unit.changes();
            this.unsorted = primary.unsortedSeries();
            view = unit.snapshot();
            this.target = view.catalog().get(stream.target);
            equalIds = view.lookup(target.idIndex());
        }

        void takeUntilFull(Iterator<CopiedChange> rest) {
            while (rest.hasNext() && changes.bytes() < WriteLimits.PROPOSAL_KEY_BYTES) {
                take(rest.next());
            }
            partial = rest.hasNext();
        }

        private void take(CopiedChange copied) {
            WriteLimits.checkKeyBytes(changes.bytes());
            switch (copied) {
                case CopiedChange.Put(var document) -> put(document);
                case CopiedChange.Delete(var id) -> gone(id);
            }
        }

        private RawDocument present(RecordId id) {
            return now.computeIfAbsent(id, asked -> view.document(target, asked).orElseThrow());
        }

        /** Only a batch that arrives in the copy's order becomes a table file. Other files would overlap and stay in level 0. */
        void insertCloned(List<RawDocument> documents) {
            boolean sorted = target.order().isPresent() || stream.donors == 1;
            RecordId previous = RecordId.START;
            for (RawDocument document : documents) {
                WriteLimits.checkKeyBytes(changes.bytes());
                unsorted.inspect(target, document);
                RecordId id = next(view, target, document);
                changes.insertCopy(target, id, document, units.indexer().keys(target, document));
                sorted &= previous.compareTo(id) < 0;
                previous = id;
            }
            inserted += documents.size();
            if (sorted) {
                tables.pack(target, changes);
            }
        }

        void insertSorted(List<SortedDocument> documents) {
            long[] slots = new long[stream.donors];
            Arrays.fill(slots, view.highestNumber(target) / stream.donors);
            long entries = 0;
            long documentBytes = 0;
            for (SortedDocument each : documents) {
                if (entries >= TABLE_ENTRIES || changes.bytes() - documentBytes >= WriteLimits.PROPOSAL_KEY_BYTES) {
                    break;
                }
                RawDocument document = each.document();
                unsorted.inspect(target, document);
                long number = ++slots[each.donor()] * stream.donors + each.donor();
                List<DocumentKeys> keys = units.indexer().keys(target, document);
                changes.insertCopy(target, target.recordId(document, number), document, keys);
                entries += keys.stream().mapToInt(index -> index.keys().size()).sum();
                documentBytes += document.size();
                inserted++;
            }
            tables.pack(target, changes);
        }

        private void put(RawDocument document) {
            unsorted.inspect(target, document);
            List<DocumentKeys> keys = units.indexer().keys(target, document);
            KeyString id = keys.getFirst().keys().iterator().next();
            List<RecordId> had = here.computeIfAbsent(id, _ -> find(id, document.get("_id")));
            // After a donor's failover, the clone can meet a document again at the position of its updated shard key.
            while (had.size() > 1) {
                remove(had.removeLast());
            }
            if (!had.isEmpty() && target.relocates(had.getFirst(), document)) {
                remove(had.removeFirst());
                had.addFirst(insert(document, keys));
                updated++;
            } else if (had.isEmpty()) {
                had.add(insert(document, keys));
                insertedIds.add(document.get("_id"));

                inserted++;
            } else {
                RecordId record = had.getFirst();
                RawDocument before = present(record);
                List<DocumentKeys> keysBefore = units.indexer().keys(target, before);
                changes.replaceCopy(target, record, before, document, keysBefore, keys);
                now.put(record, document);
                updated++;
            }
        }

        private RecordId insert(RawDocument document, List<DocumentKeys> keys) {
            RecordId id = stream.donorRanges.isPresent()
                    ? primary.nextRecord(target, document)
                    : next(view, target, document);
            changes.insertCopy(target, id, document, keys);
            now.put(id, document);
            return id;
        }

        private void gone(RawCursor value) {
            KeyString id = target.collation().key(value);
            List<RecordId> had = here.computeIfAbsent(id, _ -> find(id, value.value()));
            had.forEach(this::remove);
            deleted += had.size();
            had.clear();
        }

        private void remove(RecordId record) {
            RawDocument before = present(record);
            changes.deleteCopy(target, record, before, units.indexer().keys(target, before));
        }

        /** Finds this donor's records with an {@code _id}; rarely more than one. */
        private List<RecordId> find(KeyString id, BsonValue value) {
            List<RecordId> mine = new ArrayList<>(1);
            for (boolean on = equalIds.first(id.bytes()); on; on = equalIds.next()) {
                RecordId record = equalIds.record();
                if (isFromDonor(record)) {
                    mine.add(record);
                } else {
                    shared.add(value);
                }
            }
            return mine;
        }

        private boolean isFromDonor(RecordId record) {
            return stream.donorRanges
                    .map(donor -> donor.owns(donor.key().keyOfStored(present(record))))
                    .orElseGet(() -> record.number() % stream.donors == stream.place);
        }

        void store(Namespace name, RawDocument progress) {
            CollectionEntry collection = view.catalog().get(name);

            try (RecordCursor rows = view.stored(collection).scan()) {
                if (rows.next()) {
                    // The only document, which has the same _id.
                    changes.replaceInternal(collection, rows.id(), rows.document(), progress);
                } else {
                    unit.insertInternal(collection, progress);
                }
            }
        }
    }
}
