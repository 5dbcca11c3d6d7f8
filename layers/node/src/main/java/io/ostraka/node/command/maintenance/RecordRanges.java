package io.ostraka.node.command.maintenance;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.RecordsByNumber;
import io.ostraka.node.view.Snapshot;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Divides a collection's records into ranges of similar size, which are scanned and compared separately. */
@NullMarked
record RecordRanges(List<RecordId> starts) {
    private static final int MAX_COUNT = 1_024;
    private static final int MIN_WIDTH = 4_096;

    /** Evenly spaced numbers are a sample of the keys. A time series has no such sample. */
    static RecordRanges of(Snapshot snapshot, ReadableCollection collection) {
        Set<RecordId> starts = new TreeSet<>(Set.of(RecordId.START));
        try (RecordsByNumber numbers = snapshot.stored(collection).byNumber().orElse(null)) {
            if (numbers == null) {
                return new RecordRanges(List.of(RecordId.START));
            }
            long first = numbers.first();
            long last = numbers.last();
            long width = Math.max(MIN_WIDTH, (last - first) / MAX_COUNT + 1);
            for (long number = first + width; number <= last; number += width) {
                numbers.from(number).ifPresent(starts::add);
            }
        }
        return new RecordRanges(List.copyOf(starts));
    }

    int count() {
        return starts.size();
    }

    RecordId start(int range) {
        return starts.get(range);
    }

    int find(RecordId id) {
        int found = Collections.binarySearch(starts, id);
        return found >= 0 ? found : -found - 2;
    }
}
