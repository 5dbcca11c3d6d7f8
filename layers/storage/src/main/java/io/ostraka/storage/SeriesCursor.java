package io.ostraka.storage;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.column.ColumnBlock;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.column.RecordBlock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the records of a time series with their blocks. Not thread-safe. */
@NullMarked
public final class SeriesCursor implements BlockCursor {
    private final IndexStore store;
    private final SealedRows rows;

    /** Opens a cursor on a stored state, not on a past one or a transaction's. */
    public SeriesCursor(StoreSnapshot snapshot, int ident) {
        Check.that(!snapshot.isLayered(ident), "blocks are read as they are stored");
        store = new IndexStore(ident, Family.RECORDS);
        rows = new SealedRows(
                snapshot, snapshot.physicalRows(Family.RECORDS, ident), store.start(), store.end(), false);
    }

    @Override
    public boolean seek(byte[] bound, boolean backwards) {
        return backwards ? rows.seekBack(store.from(bound)) : rows.seek(store.from(bound));
    }

    @Override
    public @Nullable RecordId peek(byte[] bound, boolean backwards) {
        byte[] key = rows.peek(store.from(bound), backwards);
        return key == null ? null : RecordStore.recordId(key);
    }

    @Override
    public RecordId id() {
        return RecordStore.recordId(rows.key());
    }

    @Override
    public RawDocument document() {
        return RawDocument.of(rows.value());
    }

    @Override
    public @Nullable ColumnBlock block() {
        return (RecordBlock) rows.block();
    }

    @Override
    public int row() {
        return rows.row();
    }

    @Override
    public int runLength(byte[] bound) {
        return rows.runLength(store.from(bound));
    }

    @Override
    public boolean advance(int records) {
        return rows.advance(records);
    }

    @Override
    public void close() {
        rows.close();
    }
}
