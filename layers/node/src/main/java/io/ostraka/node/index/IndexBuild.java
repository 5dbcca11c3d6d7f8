package io.ostraka.node.index;

import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.View;
import io.ostraka.node.write.WriteParts;
import io.ostraka.query.index.Multikey;
import io.ostraka.storage.RecordWatch;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the existing documents to an index that writers already maintain. It scans a segment of the collection without
 * locks, sorts its entries, and passes them to {@link IndexLoader}. A new primary resumes after the last complete
 * segment. Single-use.
 */
@NullMarked
final class IndexBuild {

    private static final int RUN_BYTES =
            (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 32);

    private final WriteParts parts;
    private final Namespace namespace;
    private final int ident;
    private final Operation operation;

    private long scanned;
    private long multikey;
    private long done;
    private boolean ended;

    IndexBuild(WriteParts parts, Namespace namespace, int ident, Operation operation) {
        this.parts = parts;
        this.namespace = namespace;
        this.ident = ident;
        this.operation = operation;
    }

    void run() {
        boolean tracked =
                DataFormat.VERSIONED_PROPOSALS.isAllowedIn(parts.format().getAsInt());
        CollectionEntry collection = IndexWriter.target(parts.views().catalog(), namespace);
        IndexEntry index = IndexWriter.find(collection, ident);
        scanned = index.scanned();
        while (!ended) {
            try (RecordWatch watch = parts.views().watchRecords(collection);
                    EntrySorter sorter = new EntrySorter(parts.spill(), RUN_BYTES)) {
                scan(sorter);
                sorter.finish();
                new IndexLoader(parts, namespace, ident, sorter, watch, operation)
                        .run(new CatalogChange.AddMultikey(
                                collection.ident(),
                                ident,
                                tracked ? Multikey.tracked(index.definition(), index.multikey(), multikey) : multikey,
                                scanned));
            }
        }
    }

    private void scan(EntrySorter sorter) {
        long total;
        try (View view = parts.views().open()) {
            total = view.totals(IndexWriter.target(view.catalog(), namespace)).documents();
        }
        try (KeyScan scan = new KeyScan(parts, namespace, ident, scanned, total, operation)) {
            while (!ended && !sorter.isFull()) {
                operation.checkAlive();
                operation
                        .examined()
                        .works(new OperationStats.Work(
                                "Index Build: scanning collection", Math.min(done, total), total));
                KeyScan.Slice slice = scan.next();
                slice.entries().forEach(entry -> sorter.add(entry.key(), entry.record()));
                multikey |= slice.multikey();
                done += slice.documents();
                scanned = slice.upTo();
                ended = slice.last();
            }
        }
    }
}
