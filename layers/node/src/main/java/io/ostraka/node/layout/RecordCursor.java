package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** A forward scan of a collection's records, in their own order or in that of an index. Not thread-safe. */
@NullMarked
public final class RecordCursor implements AutoCloseable {
    private final StoredCollection collection;
    private final Rows rows;
    private final byte[] from;
    private final byte[] to;

    /** Whether the rows are the records themselves, and not the entries of a stored index. */
    private final boolean hasDocuments;

    private final Predicate<byte[]> included;
    private boolean started;

    RecordCursor(
            StoredCollection collection,
            Rows rows,
            byte[] from,
            byte[] to,
            boolean hasDocuments,
            Predicate<byte[]> included) {
        this.collection = collection;
        this.rows = rows;
        this.from = from;
        this.to = to;
        this.hasDocuments = hasDocuments;
        this.included = included;
    }

    /** Moves to the next record. Returns false at the end, after which it must not be called again. */
    public boolean next() {
        boolean found = started ? rows.next() : rows.seek(from);
        started = true;
        for (; found && Arrays.compareUnsigned(rows.key(), to) < 0; found = rows.next()) {
            if (included.test(rows.key())) {
                return true;
            }
        }
        return false;
    }

    public RecordId id() {
        return hasDocuments ? RecordStore.recordId(rows.key()) : IndexStore.recordId(rows.key());
    }

    public RawDocument document() {
        return hasDocuments
                ? RawDocument.of(rows.value())
                : collection.get(id()).orElseThrow();
    }

    /** Returns the current record's key in the scanned index. */
    public byte[] indexKey() {
        return IndexStore.keyString(rows.key());
    }

    /** Returns the bytes from which a scan of the same index can resume, also in a later snapshot. */
    public byte[] position() {
        return rows.key();
    }

    Rows rows() {
        return rows;
    }

    @Override
    public void close() {
        rows.close();
    }
}
