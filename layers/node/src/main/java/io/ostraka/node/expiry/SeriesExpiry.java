package io.ostraka.node.expiry;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.query.column.SeriesScan;
import io.ostraka.storage.Keys;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * One expiry pass over a collection in series order, which needs no index on the time. Each turn continues where the last
 * one stopped. A proposal never ends within a run of a block's rows, so that it can drop the block. Not thread-safe.
 */
@NullMarked
final class SeriesExpiry {
    private final Snapshots snapshots;
    private final IntSupplier bulkFactor;
    private final Editor editor;
    private final Operation operation;
    private byte[] position = {};
    private boolean finished;

    SeriesExpiry(Snapshots snapshots, IntSupplier bulkFactor, Editor editor, Operation operation) {
        this.snapshots = snapshots;
        this.bulkFactor = bulkFactor;
        this.editor = editor;
        this.operation = operation;
    }

    /** Examines about {@code limit} expired measurements, and returns the number that it deleted. */
    long takeTurn(CollectionEntry series, Selection expired, int limit) {
        long deleted = 0;
        try (Snapshot snapshot = snapshots.open();
                SeriesScan scan = expired.scanSeries(snapshot, series, position)) {
            for (int examined = 0; examined < limit && !finished; ) {
                NavigableMap<RecordId, RawDocument> group = nextGroup(scan);
                if (!group.isEmpty()) {
                    deleted += editor.deleteFound(series, expired, group, operation);
                    examined += group.size();
                    position = Keys.after(group.lastKey().toByteArray());
                }
            }
        }
        return deleted;
    }

    private NavigableMap<RecordId, RawDocument> nextGroup(SeriesScan scan) {
        NavigableMap<RecordId, RawDocument> group = new TreeMap<>();
        int maxDocuments = bulkFactor.getAsInt() * WriteLimits.PROPOSAL_DOCUMENTS;
        long bytes = 0;
        while (!finished && group.size() < maxDocuments && bytes < WriteLimits.PROPOSAL_BYTES) {
            int rows = scan.next();
            finished = rows == 0;
            for (int i = 0; i < rows; i++) {
                RawDocument document = scan.document(i);
                group.put(scan.id(i), document);
                bytes += document.size();
            }
        }
        return group;
    }

    boolean isFinished() {
        return finished;
    }
}
