package io.ostraka.node.index;

import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.index.Multikey;
import io.ostraka.storage.RecordWatch;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the existing documents to indexes that writers already maintain. It scans a segment of the collection once and
 * without locks, sorts its entries, and passes those of each index to an {@link IndexLoader}. A new primary resumes
 * after the last complete segment. Single-use.
 */
@NullMarked
final class IndexBuild {
    private final WriteUnits units;
    private final Snapshots snapshots;
    private final BackgroundScheduler background;
    private final SpillSpace spill;
    private final Namespace namespace;
    private final List<Integer> idents;
    private final Operation operation;
    private final long[] multikey;
    private RecordId scanned = RecordId.START;
    private long done;
    private boolean ended;

    IndexBuild(
            WriteUnits units,
            Snapshots snapshots,
            BackgroundScheduler background,
            SpillSpace spill,
            Namespace namespace,
            List<Integer> idents,
            Operation operation) {
        this.units = units;
        this.snapshots = snapshots;
        this.background = background;
        this.spill = spill;
        this.namespace = namespace;
        this.idents = idents;
        this.operation = operation;
        multikey = new long[idents.size()];
    }

    void run() {

        CollectionEntry collection = IndexWriter.target(snapshots.catalog(), namespace);
        List<IndexEntry> indexes = idents.stream()
                .map(ident -> IndexWriter.find(collection, ident))
                .toList();
        // Loading an entry twice is harmless.
        scanned = indexes.stream()
                .map(IndexEntry::scanned)
                .min(RecordId::compareTo)
                .orElseThrow();
        while (!ended) {
            try (RecordWatch watch = snapshots.watchRecords(collection);
                    SegmentSorter sorter =
                            new SegmentSorter(idents.size(), BulkLimits.sortBytes(), spill, operation::checkAlive)) {
                scanSegment(sorter);
                for (int i = 0; i < indexes.size(); i++) {
                    IndexEntry index = indexes.get(i);
                    long fields = Multikey.tracked(index.definition(), index.multikey(), multikey[i]);
                    CatalogChange completion =
                            new CatalogChange.AddMultikey(collection.ident(), index.ident(), fields, scanned);
                    long entries = sorter.entries(i);
                    sorter.drain(
                            i,
                            sorted -> new IndexLoader(
                                            units, background, namespace, index.ident(), sorted, watch, operation)
                                    .run(entries, completion));
                }
            }
        }
    }

    private void scanSegment(SegmentSorter sorter) {
        long total;
        try (Snapshot snapshot = snapshots.open()) {
            total = snapshot.totals(IndexWriter.target(snapshot.catalog(), namespace))
                    .documents();
        }
        try (KeyScan scan =
                new KeyScan(snapshots, units.indexer(), background, namespace, idents, scanned, total, operation)) {
            while (!ended && !sorter.isFull()) {
                operation.checkAlive();
                operation
                        .examined()
                        .works(new OperationStats.Work(
                                "Index Build: scanning collection", Math.min(done, total), total));
                KeyScan.Slice slice = scan.next();
                long began = background.clock().nanos();
                for (int i = 0; i < idents.size(); i++) {
                    KeyScan.IndexEntries found = slice.indexes().get(i);
                    for (EntryBuffer.Entry entry : found.entries) {
                        sorter.add(i, entry);
                    }
                    multikey[i] |= found.multikey;
                }
                done += slice.documents();
                scanned = slice.upTo();
                ended = slice.last();
                if (!ended) {
                    background.pace(began, operation);
                }
            }
        }
    }
}
