package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Views;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.query.run.PipelineRow;
import io.ostraka.query.run.RowSizes;
import io.ostraka.query.sort.BoundedSort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Passes rows to a sort, and encodes only those that it admits. Not thread-safe.
 *
 * <p>With a limit, each row of an array that is stored in the opposite order would displace the one before it, and
 * copy the large values that they share. Such rows therefore wait in a small window, whose best ones go first.
 */
@NullMarked
final class SortInput {
    private static final long WINDOW_BYTES = MemoryAccount.EXEMPT_BYTES;

    private record Waiting(KeyString key, PipelineRow row) {}

    private final BoundedSort<RawDocument> sort;
    private final Function<PipelineRow, KeyString> keys;
    private final boolean limited;
    private final RowSizes sizes = new RowSizes();
    private final List<Waiting> window = new ArrayList<>();
    private long windowBytes;

    SortInput(BoundedSort<RawDocument> sort, Function<PipelineRow, KeyString> keys, boolean limited) {
        this.sort = sort;
        this.keys = keys;
        this.limited = limited;
    }

    void add(PipelineRow row) {
        KeyString key = keys.apply(row);
        if (limited && row.sharesValues() && row.size() >= Views.LARGE_BYTES && sort.admits(key)) {
            window.add(new Waiting(key, row));
            windowBytes += key.bytes().length + sizes.addedHeapBytes(row);
            if (windowBytes > WINDOW_BYTES) {
                flush();
            }
        } else if (sort.admits(key)) {
            // Equal keys keep their order.
            flush();
            pass(key, row);
        }
    }

    /** Passes on the rows that wait. */
    void flush() {
        if (window.isEmpty()) {
            return;
        }
        window.sort(Comparator.comparing(Waiting::key));
        for (Waiting waiting : window) {
            pass(waiting.key, waiting.row);
        }
        window.clear();
        windowBytes = 0;
    }

    private void pass(KeyString key, PipelineRow row) {
        if (sort.admits(key)) {
            RawDocument document = row.encode().compact();
            sort.add(key, document, document.sizeWithMetadata());
        }
    }
}
