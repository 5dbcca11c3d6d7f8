package io.ostraka.node.migration;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.DocumentOwnership;
import io.ostraka.node.write.PendingCommit;
import io.ostraka.node.write.PrimaryState;
import io.ostraka.node.write.TablePacker;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.storage.KeyLookup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Writes for migration recipients. Incoming documents are unowned and skip uniqueness checks. They
 * are identified by {@code _id} and shard key, because documents from two shards may share an {@code _id}.
 * Thread-safe.
 */
@NullMarked
public final class MigrationWriter {

    /** A document that is upserted by {@code _id} in the same proposal. */
    public record Alongside(Namespace namespace, RawDocument document) {}

    /**
     * The destination of a migration.
     *
     * @param uuid the expected collection; another of the same name is never written
     * @param range the migrating range, which this shard does not own and which holds only this migration's documents
     */
    public record Target(Namespace namespace, UUID uuid, KeyRange range) {}

    /**
     * The result of one proposal.
     *
     * @param changes how many of the leading changes it applied
     * @param grown the change in the number of unowned documents
     */
    public record Applied(int changes, DocumentSum grown) {}

    /** About the bytes that a proposal adds to each document, with three index entries. */
    private static final int ENCODED_BYTES = 160;

    private final WriteUnits units;
    private final CollectionWriter collections;
    private final TablePacker tables;
    private final Clock clock;

    public MigrationWriter(WriteUnits units, CollectionWriter collections, TablePacker tables, Clock clock) {
        this.units = units.fromMigrate();
        this.collections = collections;
        this.tables = tables;
        this.clock = clock;
    }

    /** Returns the writer of one donor's documents in a resharding. */
    public ReshardWriter resharding(ReshardWriter.Stream stream) {
        return new ReshardWriter(units, collections, tables, stream);
    }

    /** Returns whether a batch of this size is written as a table file. */
    public boolean packs(long bytes) {
        return tables.packs(bytes);
    }

    /**
     * Applies a donor's changes in order, until their index keys fill one proposal.
     * Throws NamespaceNotFound if the collection is gone.
     *
     * @param alongside progress documents, stored only if all changes fit; their collections must have no concurrent writer
     */
    public Applied apply(Target target, List<CopiedChange> changes, List<Alongside> alongside, Operation operation) {
        TreeSet<Namespace> excluded = new TreeSet<>();
        for (Alongside each : alongside) {
            if (units.catalog().find(each.namespace()).isEmpty()) {
                collections.createImplicitly(each.namespace(), operation);
            }
            excluded.add(each.namespace());
        }
        units.admission().checkDisk();
        try (WriteUnit unit = units.begin()) {
            unit.locks().collections(List.of(target.namespace()), excluded, operation);
            Incoming incoming = evaluate(unit, target, changes);
            if (incoming.taken == changes.size()) {
                alongside.forEach(incoming::store);
            }
            incoming.lock(unit.locks(), operation);
            unit.commit(operation);
            return new Applied(incoming.taken, incoming.grown);
        }
    }

    /**
     * A cloned document.
     *
     * @param mayExist false if the range is known to hold no document with its shard key, except in the same batch
     */
    public record Cloned(RawDocument document, boolean mayExist) {}

    /** A proposed batch of cloned documents. Not thread-safe. */
    public static final class Pending {
        private final Set<KeyString> ids;
        private final CompletableFuture<Long> commitNanos;
        private final Supplier<DocumentSum> commit;

        private Pending(Set<KeyString> ids, CompletableFuture<Long> commitNanos, Supplier<DocumentSum> commit) {
            this.ids = ids;
            this.commitNanos = commitNanos;
            this.commit = commit;
        }

        /** Waits for the commit and returns the change in the number of unowned documents. Called once. */
        public DocumentSum await() {
            return commit.get();
        }

        /** Returns how long the commit took. Call it after {@link #await}. */
        public long commitNanos() {
            return commitNanos.join();
        }
    }

    /**
     * Evaluates new documents while an earlier batch commits, and proposes them without waiting, as a table file if they are large enough.
     *
     * @param earlier the batch that may not have committed
     * @param awaitTurn waits until this batch may be proposed, and throws if the earlier one failed
     * @return empty if a document may have been cloned before, or the batch needs several proposals; nothing was proposed
     */
    public Optional<Pending> submit(
            Target target, List<Cloned> documents, Optional<Pending> earlier, Runnable awaitTurn, Operation operation) {
        units.admission().checkDisk();
        try (WriteUnit unit = units.begin()) {
            unit.locks().collection(target.namespace(), false, operation);
            Incoming incoming = new Incoming(unit, target);
            if (!incoming.insertAll(documents, earlier.map(batch -> batch.ids).orElse(Set.of()))) {
                return Optional.empty();
            }
            unit.releaseSnapshot();
            DocumentSum grown = incoming.grown;
            tables.pack(incoming.target, unit.changes());
            unit.changes().encodeAhead();
            incoming.lock(unit.locks(), operation);
            awaitTurn.run();
            long began = clock.nanos();
            PendingCommit commit = unit.commitAsync(operation);
            return Optional.of(
                    new Pending(incoming.here.keySet(), commit.whenFinished(() -> clock.nanos() - began), () -> {
                        commit.await(operation);
                        return grown;
                    }));
        }
    }

    private Incoming evaluate(WriteUnit unit, Target target, List<CopiedChange> changes) {
        Incoming incoming = new Incoming(unit, target);
        try (KeyLookup _ = incoming.equalIds) {

            incoming.changes.expect(changes.stream()
                    .mapToInt(change -> ENCODED_BYTES
                            + (change instanceof CopiedChange.Put(var document)
                                    ? ProposalCodec.Draft.bufferedBytes(document)
                                    : 0))
                    .sum());
            for (CopiedChange change : changes) {
                incoming.take(change);
                incoming.changes.encodeAhead();
                if (incoming.keyBytes >= WriteLimits.PROPOSAL_KEY_BYTES) {
                    break;
                }
            }
        }
        return incoming;
    }

    /** The state of one batch. Not thread-safe. */
    private final class Incoming {
        private final PrimaryState primary;
        private final Snapshot snapshot;
        private final CollectionEntry target;
        private final KeyRange range;
        private final KeyLookup equalIds;
        private final ChangeList changes;
        /** The documents that this batch has read or written, by {@code _id}. */
        private final Map<KeyString, List<RecordId>> here = new HashMap<>();

        private final Map<RecordId, Optional<RawDocument>> now = new HashMap<>();
        private int taken;
        private long keyBytes;
        private final List<RecordId> touched = new ArrayList<>();
        private DocumentSum grown = DocumentSum.NONE;

        Incoming(WriteUnit unit, Target into) {
            primary = unit.primary();
            snapshot = unit.snapshot();
            changes = unit.changes();
            this.target = snapshot.catalog()
                    .find(into.namespace())
                    .filter(found -> found.uuid().equals(into.uuid()))
                    .orElseThrow(() ->
                            NAMESPACE_NOT_FOUND.because("'%s' was dropped during the operation", into.namespace()));
            this.range = into.range();
            equalIds = snapshot.lookup(target.idIndex());
        }

        private Optional<RawDocument> present(RecordId id) {
            return now.computeIfAbsent(id, asked -> snapshot.document(target, asked));
        }

        /** Returns false, and leaves the batch unusable, unless all documents are new and fit in one proposal. */
        boolean insertAll(List<Cloned> documents, Set<KeyString> uncommitted) {
            try (KeyLookup _ = equalIds) {
                long number = primary.reserveRecords(target, documents.size());
                // No other writer can reach these records, and one lock suffices for those who wait for current
                // writers.
                touched.add(RecordId.of(number));
                for (Cloned each : documents) {
                    RawDocument document = each.document();
                    List<DocumentKeys> keys = countedKeys(document);
                    KeyString id = keys.getFirst().keys().iterator().next();
                    if (here.put(id, List.of()) != null
                            || (each.mayExist() && (uncommitted.contains(id) || !find(id).isEmpty()))
                            || keyBytes >= WriteLimits.PROPOSAL_KEY_BYTES) {
                        return false;
                    }
                    primary.unsortedSeries().inspect(target, document);
                    changes.insert(target, target.recordId(document, number++), document, keys, false);
                    grown = grown.plus(DocumentSum.of(document));
                }
                return true;
            }
        }

        private List<DocumentKeys> countedKeys(RawDocument document) {
            List<DocumentKeys> keys = units.indexer().keys(target, document);
            keyBytes += DocumentKeys.bytes(keys);
            return keys;
        }

        void take(CopiedChange moved) {
            taken++;
            switch (moved) {
                case CopiedChange.Put(var document) -> put(document);
                case CopiedChange.Delete(var value) -> {
                    RawDocument named = new RawBuilder(64).value("_id", value).build();
                    delete(units.indexer()
                            .keys(target.idIndex(), named)
                            .keys()
                            .iterator()
                            .next());
                }
            }
        }

        /** Finds this migration's records with an {@code _id}; rarely more than one. */
        private List<RecordId> find(KeyString id) {
            List<RecordId> found = new ArrayList<>(1);
            for (boolean on = equalIds.first(id.bytes()); on; on = equalIds.next()) {
                RecordId record = equalIds.record();
                if (present(record)
                        .filter(document -> OrphanDeleter.isOrphan(target, range, document))
                        .isPresent()) {
                    found.add(record);
                }
            }
            return found;
        }

        private void put(RawDocument document) {
            primary.unsortedSeries().inspect(target, document);
            List<DocumentKeys> keys = countedKeys(document);
            KeyString id = keys.getFirst().keys().iterator().next();
            List<RecordId> equal = here.computeIfAbsent(id, this::find);
            Optional<RecordId> had = equal.isEmpty()
                    ? Optional.empty()
                    : equal.stream()
                            .filter(each -> hasKeyOf(document, present(each).orElseThrow()))
                            .findFirst();
            // A measurement moves when its time or metadata changes.
            RecordId record = had.filter(stored -> !target.relocates(stored, document))
                    .orElseGet(() -> primary.nextRecord(target, document));
            touched.add(record);
            if (had.isPresent()) {
                RawDocument before = present(had.get()).orElseThrow();
                touched.add(had.get());
                now.put(had.get(), Optional.empty());
                equal.set(equal.indexOf(had.get()), record);
                changes.update(target, had.get(), record, before, document, countedKeys(before), keys, false);
                grown = grown.minus(DocumentSum.of(before));
            } else {
                changes.insert(target, record, document, keys, false);
                equal.add(record);
            }
            grown = grown.plus(DocumentSum.of(document));
            now.put(record, Optional.of(document));
        }

        private boolean hasKeyOf(RawDocument document, RawDocument other) {
            return Arrays.equals(
                    DocumentOwnership.storedKey(target, document).orElseThrow(),
                    DocumentOwnership.storedKey(target, other).orElseThrow());
        }

        private void delete(KeyString id) {
            List<RecordId> equal = here.computeIfAbsent(id, this::find);
            for (RecordId record : equal) {
                RawDocument before = present(record).orElseThrow();
                touched.add(record);
                changes.delete(target, record, before, countedKeys(before), false);
                grown = grown.minus(DocumentSum.of(before));
                now.put(record, Optional.empty());
            }
            equal.clear();
        }

        private void insert(CollectionEntry collection, RawDocument row) {
            changes.insert(
                    collection,
                    primary.nextRecord(collection),
                    row,
                    units.indexer().keys(collection, row),
                    true);
        }

        private void storeNew(CollectionEntry collection, RawDocument row) {
            KeyString id = KeyString.of(row.get("_id"));
            Optional<StoredRecord> had = Lookup.byId(snapshot, collection, id);
            if (had.isPresent()) {
                RawDocument before = had.get().document();
                List<DocumentKeys> keys = units.indexer().keys(collection, row);
                changes.update(
                        collection, had.get().id(), before, row, units.indexer().keys(collection, before), keys, true);
            } else {
                insert(collection, row);
            }
        }

        void store(Alongside alongside) {
            storeNew(snapshot.catalog().get(alongside.namespace()), alongside.document());
        }

        void lock(LockSet locks, Operation operation) {
            // The migration is the only writer; the locks let a range drain wait for it.
            locks.allowWaitsInBatch();
            touched.stream()
                    .sorted()
                    .distinct()
                    .forEachOrdered(id -> locks.document(target.ident(), id, Optional.empty(), operation));
        }
    }
}
