package io.ostraka.node.command.maintenance;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.View;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import org.jspecify.annotations.NullMarked;

/** Divides a collection's record numbers into equal ranges, which are scanned and compared separately. */
@NullMarked
record RecordRanges(long first, long width, int count) {
    private static final int MAX_COUNT = 1_024;
    private static final int MIN_WIDTH = 4_096;

    static RecordRanges of(View view, ReadableCollection collection) {
        try (Rows rows = view.records(collection)) {
            if (!rows.first()) {
                return new RecordRanges(0, MIN_WIDTH, 0);
            }
            long first = RecordStore.recordId(rows.key()).number();
            long span = rows.last() ? RecordStore.recordId(rows.key()).number() - first : 0;
            long width = Math.max(MIN_WIDTH, span / MAX_COUNT + 1);
            return new RecordRanges(first, width, (int) (span / width + 1));
        }
    }

    RecordId start(int range) {
        return RecordId.of(first + range * width);
    }

    /** Returns the range of a record, or -1 if it is in none. */
    int find(RecordId id) {
        long range = Math.floorDiv(id.number() - first, width);
        return range >= 0 && range < count ? (int) range : -1;
    }
}
