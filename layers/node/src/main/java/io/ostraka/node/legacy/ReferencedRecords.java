package io.ostraka.node.legacy;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.change.OplogRow;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps every {@link OplogReference} readable. Before its record changes, the document is copied into the oplog entry.
 * The referenced records of a dropped collection stay until their entries are truncated. A marker in the meta family
 * leads from each referenced record to its entry. Used only by the applier's thread.
 */
@NullMarked
public final class ReferencedRecords {
    /** Copies beyond this size are written ahead of their batch, which is safe because they change no entry's content. */
    private static final int MAX_PENDING_COPY_BYTES = 4 << 20;

    private static final byte MARKER = 's';

    /** Covers the numbers of a collection's referenced records, so that writes of other records need no lookup. */
    private record Span(long first, long last) {
        Span union(Span other) {
            return new Span(Math.min(first, other.first), Math.max(last, other.last));
        }
    }

    private record Location(int ident, long number) {
        byte[] marker() {
            return ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                    .put(MARKER)
                    .putInt(ident)
                    .putLong(number)
                    .array();
        }

        byte[] recordKey() {
            return new RecordStore(ident).key(RecordId.of(number));
        }

        static Location ofMarker(byte[] key) {
            return new Location(Keys.getInt(key, 1), Keys.getLong(key, 1 + Integer.BYTES));
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Copy(Location location, byte[] oplogKey, byte[] entry) {}

    private final Engine engine;
    private final Consumer<Batch> writer;
    private final Map<Integer, Span> spans = new HashMap<>();

    // The state of the current batch.

    private final List<Copy> copies = new ArrayList<>();
    private long copyBytes;
    private long truncatedBelow;

    /** Loads the markers' spans. {@code writer} writes a batch to the engine. */
    public ReferencedRecords(Engine engine, Consumer<Batch> writer) {
        this.engine = engine;
        this.writer = writer;
        try (StoreSnapshot snapshot = engine.read();
                Rows markers = markers(snapshot)) {
            for (boolean found = markers.first(); found; found = markers.next()) {
                Location first = Location.ofMarker(markers.key());
                var _ = markers.seekBack(new Location(first.ident, Long.MAX_VALUE).marker());
                spans.put(first.ident, new Span(first.number, Location.ofMarker(markers.key()).number));
            }
        }
    }

    private static Rows markers(StoreSnapshot snapshot) {
        return snapshot.rows(Family.META, new byte[] {MARKER}, new byte[] {MARKER + 1});
    }

    private void cover(Location location) {
        spans.merge(location.ident, new Span(location.number, location.number), Span::union);
    }

    /** Must precede each put or deletion of a record. */
    public void beforeWrite(int ident, RecordId id) {
        Span span = spans.isEmpty() ? null : spans.get(ident);
        if (span == null || id.number() < span.first || id.number() > span.last) {
            return;
        }
        copyStored(new Location(ident, id.number()));
    }

    private void copyStored(Location location) {
        try (StoreSnapshot snapshot = engine.read()) {
            byte[] oplogKey = snapshot.get(Family.META, location.marker());
            // A marker can outlast its entry, and a backup may omit the oplog.
            byte[] stored = oplogKey == null ? null : snapshot.get(Family.OPLOG, oplogKey);
            if (oplogKey == null || stored == null || !OplogReference.isOne(stored)) {
                return;
            }
            byte[] entry = OplogReference.expand(stored, snapshot.get(Family.RECORDS, location.recordKey()));
            copies.add(new Copy(location, oplogKey, entry));
            copyBytes += entry.length;
        }
        if (copyBytes > MAX_PENDING_COPY_BYTES) {
            try (Batch ahead = engine.batch()) {
                writeCopies(ahead, 0);
                writer.accept(ahead);
            }
        }
    }

    private void writeCopies(Batch batch, long fromTime) {
        for (Copy copy : copies) {
            if (Long.compareUnsigned(Keys.getLong(copy.oplogKey, 0), fromTime) >= 0) {
                batch.put(Family.OPLOG, copy.oplogKey, copy.entry);
            }
            batch.delete(Family.META, copy.location.marker());
        }
        copies.clear();
        copyBytes = 0;
    }

    /** Deletes a dropped collection's records, except those that may be referenced. */
    public void drop(Batch batch, int ident) {
        Span span = spans.get(ident);
        if (span != null) {
            // The span may have no markers left. This expired one leads to the kept records after a restart.
            Location end = new Location(ident, span.last + 1);
            batch.put(Family.META, end.marker(), OplogRow.key(0, 0));
            cover(end);
        }
        deleteUnreferenced(batch, ident);
    }

    private void deleteUnreferenced(Batch batch, int ident) {
        RecordStore records = new RecordStore(ident);
        Span span = spans.get(ident);
        if (span == null) {
            records.deleteAll(batch);
        } else {
            batch.deleteRange(Family.RECORDS, records.start(), new Location(ident, span.first).recordKey());
            batch.deleteRange(Family.RECORDS, new Location(ident, span.last + 1).recordKey(), records.end());
        }
    }

    /** Notes that the batch deletes the oplog entries before a cluster time. */
    public void truncate(long time) {
        truncatedBelow = Long.compareUnsigned(time, truncatedBelow) > 0 ? time : truncatedBelow;
    }

    private boolean isTruncated(byte[] oplogKey) {
        return Long.compareUnsigned(Keys.getLong(oplogKey, 0), truncatedBelow) < 0;
    }

    /** Completes the batch, after which only the collections that {@code isKept} accepts are readable. */
    public void finish(Batch batch, IntPredicate isKept) {
        if (!spans.isEmpty()) {
            writeCopies(batch, truncatedBelow);
            if (truncatedBelow != 0) {
                release(batch, isKept);
            }
        }
        truncatedBelow = 0;
    }

    /** Deletes the markers of truncated entries, and the records that were kept only for them. */
    private void release(Batch batch, IntPredicate isKept) {
        List<Integer> idents = List.copyOf(spans.keySet());
        try (StoreSnapshot snapshot = engine.read();
                Rows markers = markers(snapshot)) {
            idents.forEach(ident -> releaseMarkers(batch, markers, ident));
        }

        idents.stream().filter(ident -> !isKept.test(ident)).forEach(ident -> deleteUnreferenced(batch, ident));
    }

    /** Records are numbered almost in the order of their entries, so this stops at the first marker still in use. */
    private void releaseMarkers(Batch batch, Rows markers, int ident) {
        Span span = requireNonNull(spans.remove(ident));
        byte[] from = new Location(ident, span.first).marker();
        long firstKept = span.last + 1;
        for (boolean found = markers.seek(from);
                found && Location.ofMarker(markers.key()).ident == ident;
                found = markers.next()) {
            if (!isTruncated(markers.value())) {
                firstKept = Location.ofMarker(markers.key()).number;
                spans.put(ident, new Span(firstKept, span.last));
                break;
            }
        }
        if (firstKept > span.first) {
            batch.deleteRange(Family.META, from, new Location(ident, firstKept).marker());
        }
    }
}
