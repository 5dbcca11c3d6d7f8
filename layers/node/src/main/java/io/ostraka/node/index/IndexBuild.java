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
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.storage.RecordWatch;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the existing documents to an index that writers already maintain. It scans a segment of the collection without
 * locks, sorts its entries, and passes them to {@link IndexLoader}. A new primary resumes after the last complete
 * segment. Single-use.
 */
@NullMarked
final class IndexBuild {

    private static final int MAX_RUNS = 32;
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
                    KeyedRuns runs = new KeyedRuns(parts.spill(), operation::checkAlive)) {
                EntryBuffer buffer = new EntryBuffer();
                long entries = scan(buffer, runs);
                new IndexLoader(parts, namespace, ident, runs.merged(buffer.sorted()), watch, operation)
                        .run(
                                entries,
                                new CatalogChange.AddMultikey(
                                        collection.ident(),
                                        ident,
                                        tracked
                                                ? Multikey.tracked(index.definition(), index.multikey(), multikey)
                                                : multikey,
                                        scanned));
            }
        }
    }

    /** Scans one segment and returns the number of its entries. */
    private long scan(EntryBuffer buffer, KeyedRuns runs) {
        long entries = 0;
        long total;
        try (View view = parts.views().open()) {
            total = view.totals(IndexWriter.target(view.catalog(), namespace)).documents();
        }
        try (KeyScan scan = new KeyScan(parts, namespace, ident, scanned, total, operation)) {
            while (!ended && !isSegmentFull(buffer, runs)) {
                operation.checkAlive();
                operation
                        .examined()
                        .works(new OperationStats.Work(
                                "Index Build: scanning collection", Math.min(done, total), total));
                KeyScan.Slice slice = scan.next();
                for (EntryBuffer.Entry entry : slice.entries()) {
                    if (buffer.size() > Math.max(0, RUN_BYTES - entry.size())
                            && parts.spill().isThere()) {
                        runs.add(buffer.sorted());
                        buffer.clear();
                    }
                    buffer.add(entry);
                }
                entries += slice.entries().size();
                multikey |= slice.multikey();
                done += slice.documents();
                scanned = slice.upTo();
                ended = slice.last();
            }
        }
        return entries;
    }

    private boolean isSegmentFull(EntryBuffer buffer, KeyedRuns runs) {
        return parts.spill().isThere()
                ? runs.size() >= MAX_RUNS || runs.mergeBytes() >= RUN_BYTES
                : buffer.size() >= RUN_BYTES;
    }
}
