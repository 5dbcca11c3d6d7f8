package io.ostraka.node.view;

import io.ostraka.core.check.Check;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds records by their numbers, in either layout. A past snapshot of a collection in key order lacks the records that were
 * deleted since. Not thread-safe.
 */
@NullMarked
public final class RecordsByNumber implements AutoCloseable {
    private final RecordStore store;
    private final boolean hasLocators;
    private final Rows rows;

    public RecordsByNumber(View view, ReadableCollection collection) {
        store = new RecordStore(collection.ident());
        Check.that(collection.findsNumbers(), "the records have locators or are in insertion order");
        hasLocators = collection.hasLocators();
        // A locator has the key that its record would have in insertion order.
        rows = view.store().rows(hasLocators ? Family.INDEX : Family.RECORDS, store.start(), store.end());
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
        return current(rows.seek(store.key(RecordId.position(number))));
    }

    /** Returns the record that follows the last one returned. */
    public Optional<RecordId> next() {
        return current(rows.next());
    }

    private Optional<RecordId> current(boolean found) {
        if (!found) {
            return Optional.empty();
        }
        long number = RecordId.numberAtEnd(rows.key());
        return Optional.of(hasLocators ? RecordId.of(rows.value(), number) : RecordId.of(number));
    }

    @Override
    public void close() {
        rows.close();
    }
}
