package io.ostraka.node.series;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.RecordOrder;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Seal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Moves the records of a time series from insertion order to series order, without oplog entries. The remaining records sort
 * first, so no progress is stored.
 */
@NullMarked
final class SeriesConverter {
    private static final int STEP_DOCUMENTS = 1_000;
    /** Writers queue behind a waiting step, so it gives way to a long transaction. */
    private static final Duration LOCK_TIMEOUT = Duration.ofMillis(100);

    private final WriteUnits units;
    private final PlacementGuard guard;

    SeriesConverter(WriteUnits units, PlacementGuard guard) {
        this.units = units;
        this.guard = guard;
    }

    /** Commits one step. Returns false if the collection is gone, or if other work depends on its record IDs. */
    boolean step(CollectionEntry series, Operation operation) {
        try (LatestSnapshot snapshot = units.newSnapshot()) {
            if (convertible(snapshot.get(), series).isEmpty()) {
                return false;
            }
        }
        try (WriteUnit unit = units.fromMigrate().begin()) {
            unit.locks()
                    .limitCollectionWait(LOCK_TIMEOUT.toNanos())
                    .collections(guard.rangeTaskCollections(), List.of(series.namespace()), operation);
            convertible(unit.snapshot(), series).ifPresent(entry -> plan(unit, entry));
            unit.commit(operation);
            return true;
        }
    }

    private Optional<CollectionEntry> convertible(Snapshot view, CollectionEntry series) {
        return view.find(series.namespace())
                .filter(entry -> entry.ident() == series.ident()
                        && !entry.isInSeriesOrder()
                        && NamespaceKind.of(entry.namespace()) != NamespaceKind.INTERNAL
                        && entry.indexes().stream().allMatch(index -> index.isReady() && index.hasCurrentKeys())
                        && guard.rangeTaskCollections().stream()
                                .flatMap(name -> view.find(name).stream())
                                .noneMatch(tasks -> lists(view, tasks, entry)));
    }

    private static boolean lists(Snapshot view, CollectionEntry tasks, CollectionEntry series) {
        BsonString name = new BsonString(series.namespace().toString());
        try (RecordCursor rows = view.stored(tasks).scan()) {
            while (rows.next()) {
                RawDocument task = rows.document();
                if (name.equals(task.get("ns")) || series.uuidValue().equals(task.get("uuid"))) {
                    return true;
                }
            }
            return false;
        }
    }

    private void plan(WriteUnit unit, CollectionEntry series) {
        ChangeList changes = unit.changes();
        if (series.order().isEmpty()) {
            // This turns off the record cache, which cannot tell the two kinds of IDs apart.
            changes.seal(series, new Seal(new IndexStore(series.ident(), Family.RECORDS), List.of()));
            changes.catalog(order(series, RecordOrder.Kind.CONVERTING));
            return;
        }
        try (RecordCursor rows = unit.snapshot().stored(series).scan()) {
            int moved = 0;
            for (; moved < STEP_DOCUMENTS && changes.bytes() < WriteLimits.PROPOSAL_BYTES && rows.next(); moved++) {
                RecordId id = rows.id();
                if (id.hasOrderKey()) {
                    break;
                }
                RawDocument document = rows.document();
                List<DocumentKeys> keys = unit.keys(series, document);
                changes.deleteCopy(series, id, document, keys);
                changes.insertCopy(series, unit.primary().nextRecord(series, document), document, keys);
            }
            if (moved == 0) {
                changes.catalog(order(series, RecordOrder.Kind.SERIES));
            }
        }
    }

    private static CatalogChange order(CollectionEntry series, RecordOrder.Kind kind) {
        return new CatalogChange.SetOrder(series.ident(), Optional.of(RecordOrder.ofSeries(series, kind)));
    }
}
