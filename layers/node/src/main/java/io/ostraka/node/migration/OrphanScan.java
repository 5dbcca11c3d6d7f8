package io.ostraka.node.migration;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.storage.RecordWatch;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.NullMarked;

/**
 * Reads contiguous orphans ahead of their deletion. Each new iterator reads from every level, which would cost more than a small
 * batch of documents. Holds no snapshot between calls. Not thread-safe.
 */
@NullMarked
public final class OrphanScan implements AutoCloseable {
    private static final long BUFFER_BYTES = 8 << 20;
    private static final int RECORD_OVERHEAD_BYTES = 128;

    private final Snapshots snapshots;
    private final CollectionEntry collection;
    private final SequencedMap<RecordId, RawDocument> buffer = new LinkedHashMap<>();
    private RecordSpan unread;
    private RecordWatch watch;
    private long bytesRead;
    private boolean ended;

    public OrphanScan(Snapshots snapshots, CollectionEntry collection, RecordSpan span) {
        this.snapshots = snapshots;
        this.collection = collection;
        unread = span;
        watch = snapshots.watchRecords(collection);
    }

    /** Returns the next records without consuming them; none at the end. */
    public List<RecordId> peek(int most) {
        if (buffer.isEmpty() && !ended) {
            refill();
        }
        return buffer.keySet().stream().limit(most).toList();
    }

    private void refill() {
        watch.close();
        watch = snapshots.watchRecords(collection);
        bytesRead = 0;
        try (Snapshot snapshot = snapshots.open();
                RecordCursor records = snapshot.stored(collection).bulkScan(unread)) {
            while (bytesRead < BUFFER_BYTES && records.next()) {
                RecordId id = records.id();
                RawDocument document = records.document();
                buffer.put(id, document);
                bytesRead += (long) RECORD_OVERHEAD_BYTES + id.toByteArray().length + document.size();
            }
        }
        ended = bytesRead < BUFFER_BYTES;
        if (!ended) {
            unread = unread.after(buffer.lastEntry().getKey());
        }
    }

    /** Returns the current version of a peeked record. The caller locked it before opening the snapshot. */
    Optional<RawDocument> document(Snapshot snapshot, RecordId id) {
        return watch.hasChanged(id.number()) ? snapshot.document(collection, id) : Optional.ofNullable(buffer.get(id));
    }

    public void consume(int records) {
        for (int i = 0; i < records; i++) {
            var _ = buffer.pollFirstEntry();
        }
    }

    @Override
    public void close() {
        watch.close();
    }
}
