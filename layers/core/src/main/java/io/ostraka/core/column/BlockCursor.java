package io.ostraka.core.column;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A cursor over the records of a time series that exposes their blocks. Keys are record IDs or bounds between them. */
@NullMarked
public interface BlockCursor extends AutoCloseable {
    /** Moves to the nearest record from a bound, and sets the direction. Returns whether there is one. */
    boolean seek(byte[] bound, boolean backwards);

    /** Returns an ID in the nearest series from a bound between two series, without reading a block. Its record may be deleted. A seek must follow. */
    @Nullable
    RecordId peek(byte[] bound, boolean backwards);

    RecordId id();

    RawDocument document();

    /** Returns the current record's block, or null if it is not sealed. */
    @Nullable
    ColumnBlock block();

    /** Returns the current record's position in its block. */
    int row();

    /** Counts the records from the current one, which must precede the bound, that are adjacent in its block and precede it too. */
    int runLength(byte[] bound);

    /** Moves past at most {@link #runLength} records. Returns whether another follows. */
    boolean advance(int records);

    @Override
    void close();
}
