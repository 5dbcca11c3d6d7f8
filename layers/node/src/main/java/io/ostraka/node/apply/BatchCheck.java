package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.Proposal;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.RecordTable;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.StoreChecks;
import io.ostraka.storage.StoreSnapshot;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Compares the snapshots before and after an applied batch, in {@link CheckedMode}. Single-use. */
@NullMarked
final class BatchCheck {
    private static final long MAX_RECOUNTED_BYTES = 1 << 20;

    private final StoreSnapshot before;
    private final StoreSnapshot after;

    /** The records that the batch wrote, by collection. */
    private final Map<Integer, Set<RecordId>> written = new HashMap<>();

    BatchCheck(StoreSnapshot before, StoreSnapshot after) {
        this.before = before;
        this.after = after;
    }

    /** {@code state} and {@code counters} are what the member holds in memory after the batch. */
    void run(List<Proposal> proposals, AppliedState state, Map<Integer, VersionedBatch.Counters> counters) {
        try {
            check(proposals, state, counters);
        } catch (StorageFailure failure) {
            // The batch itself did not need the damaged file, so the member must keep running.
            if (!failure.isDamage()) {
                throw failure;
            }
        }
    }

    private void check(List<Proposal> proposals, AppliedState state, Map<Integer, VersionedBatch.Counters> counters) {
        List<Change> changes =
                proposals.stream().flatMap(each -> each.changes().stream()).toList();
        changes.forEach(this::collect);
        for (Change change : changes) {
            if (change instanceof Change.SealRows(var collection, var seal)) {
                StoreChecks.checkSeal(seal, before, after, written.getOrDefault(collection, Set.of())::contains);
            } else if (change instanceof Change.OfCatalog(var inner)) {
                checkCatalogEntry(state.catalog(), inner.ident());
                if (inner instanceof CatalogChange.SetOwnership) {
                    state.catalog().byIdent(inner.ident()).ifPresent(this::checkOrphanCounter);
                }
            }
        }
        if (CheckedMode.samples(state.position().index())) {
            written.keySet()
                    .forEach(ident -> state.catalog().byIdent(ident).ifPresent(entry -> checkTotals(entry, counters)));
        }
    }

    private void collect(Change change) {
        switch (change) {
            case Change.PutRecord put -> writtenIn(put.collection()).add(put.id());
            case Change.PutStamped put -> writtenIn(put.collection()).add(put.id());
            case Change.PatchRecord patch -> writtenIn(patch.collection()).add(patch.id());
            case Change.DeleteRecord delete -> writtenIn(delete.collection()).add(delete.id());
            case Change.Ingest(var table) -> writtenIn(table.ident()).addAll(ingested(table));
            case Change.Count count -> {
                var _ = writtenIn(count.collection());
            }
            default -> {}
        }
    }

    private Set<RecordId> writtenIn(int collection) {
        return written.computeIfAbsent(collection, _ -> new HashSet<>());
    }

    private List<RecordId> ingested(RecordTable table) {
        List<RecordId> replaced = StoreChecks.recordsOf(table, before);
        CheckedMode.that(replaced.isEmpty(), "a table file overlaps the stored records %s", replaced);
        List<RecordId> ids = StoreChecks.recordsOf(table, after);
        CheckedMode.that(
                ids.stream().map(RecordId::number).distinct().count() == ids.size(),
                "a table file uses one of the record numbers %s twice",
                table.numbers());
        return ids;
    }

    private void checkCatalogEntry(Catalog catalog, int ident) {
        byte[] cached = catalog.byIdent(ident)
                .map(entry -> RawDocument.of(entry.toBson()).toByteArray())
                .orElse(null);
        CheckedMode.that(
                Arrays.equals(cached, after.stored(Family.META, MetaRows.collectionKey(ident))),
                "the catalog entry %s differs from the stored one",
                catalog.byIdent(ident));
    }

    private void checkOrphanCounter(CollectionEntry collection) {
        Totals stored = MetaRows.totals(after, collection.ident());
        // A stray collection under a tracked name owns no range, but its documents are not orphans that may be deleted.
        boolean isStray = stored.unowned() == 0
                && collection
                        .ownership()
                        .filter(owned -> owned.owned().isEmpty())
                        .isPresent();
        if (isStray || stored.bytes() > MAX_RECOUNTED_BYTES) {
            return;
        }
        DocumentSum orphans = DocumentSum.NONE;
        try (Rows rows = new RecordStore(collection.ident()).sequentialRows(after)) {
            for (boolean found = rows.first(); found; found = rows.next()) {
                RawDocument document = RawDocument.of(rows.value());
                boolean isOrphan = collection
                        .ownership()
                        .filter(owned -> !owned.owns(owned.key().keyOfStored(document)))
                        .isPresent();
                orphans = isOrphan ? orphans.plus(DocumentSum.of(document)) : orphans;
            }
        }
        CheckedMode.that(
                orphans.equals(stored.notOwned()),
                "%s has the orphans %s under %s, but its counters are %s",
                collection.namespace(),
                orphans,
                collection.ownership(),
                stored);
    }

    private void checkTotals(CollectionEntry collection, Map<Integer, VersionedBatch.Counters> counters) {
        int ident = collection.ident();
        Totals stored = MetaRows.totals(after, ident);
        DocumentSum counted = stored.all().minus(MetaRows.totals(before, ident).all());
        DocumentSum actual = sum(after, ident).minus(sum(before, ident));
        CheckedMode.that(
                counted.equals(actual),
                "the counters of %s changed by %s, but its records by %s",
                collection.namespace(),
                counted,
                actual);
        CheckedMode.that(
                stored.unowned() >= 0 && stored.owned() >= 0,
                "a counter of %s is negative: %s",
                collection.namespace(),
                stored);
        VersionedBatch.Counters cached = counters.get(ident);
        CheckedMode.that(
                cached == null || cached.totals().equals(stored),
                "the cached counters of %s differ from the stored ones, %s",
                collection.namespace(),
                stored);
    }

    private DocumentSum sum(StoreSnapshot snapshot, int ident) {
        RecordStore records = new RecordStore(ident);
        DocumentSum sum = DocumentSum.NONE;
        for (RecordId id : writtenIn(ident)) {
            byte[] document = snapshot.stored(Family.RECORDS, records.key(id));
            sum = document == null ? sum : sum.plus(DocumentSum.of(RawDocument.of(document)));
        }
        return sum;
    }
}
