package io.ostraka.node.layout;

import io.ostraka.core.key.RecordId;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/**
 * A cursor over a collection's records in the order of their numbers. In a past snapshot of a collection in key order, it lacks the
 * records that were deleted since. Not thread-safe.
 */
@NullMarked
public final class RecordsByNumber implements AutoCloseable {
    private final RecordStore records;
    private final Rows rows;
    private final BiFunction<Rows, Long, RecordId> idOfRow;

    /** The key of each row is the one that its record has, or would have, in insertion order. */
    RecordsByNumber(RecordStore records, Rows rows, BiFunction<Rows, Long, RecordId> idOfRow) {
        this.records = records;
        this.rows = rows;
        this.idOfRow = idOfRow;
    }

    /** Returns the lowest number, or 0 if there is no record. */
    public long first() {
        return rows.first() ? RecordId.numberAtEnd(rows.key()) : 0;
    }

    /** Returns the highest number, or 0 if there is no record. */
    public long last() {
        return rows.last() ? RecordId.numberAtEnd(rows.key()) : 0;
    }

    /** Returns the record with a number, or else with the next higher one. */
    public Optional<RecordId> from(long number) {
        return current(rows.seek(records.key(RecordId.position(number))));
    }

    /** Returns the record that follows the last one returned. */
    public Optional<RecordId> next() {
        return current(rows.next());
    }

    private Optional<RecordId> current(boolean found) {
        return found ? Optional.of(idOfRow.apply(rows, RecordId.numberAtEnd(rows.key()))) : Optional.empty();
    }

    @Override
    public void close() {
        rows.close();
    }
}
