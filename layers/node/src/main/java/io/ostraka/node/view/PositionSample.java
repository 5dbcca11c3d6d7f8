package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Samples a time series by the positions of its records. It skips whole blocks without decoding them. */
@NullMarked
public final class PositionSample {
    private static final int MAX_SKIP = 16_384;

    private PositionSample() {}

    /** Visits up to {@code count} different records, including orphans, in their stored order. */
    public static void draw(
            View view,
            ReadableCollection collection,
            long count,
            LongSupplier random,
            Runnable checkpoint,
            Consumer<Rows> visitor) {
        long total = view.totals(collection).documents();
        Set<Long> positions = new TreeSet<>();
        // Floyd's algorithm.
        for (long last = Math.max(0, total - count); last < total; last++) {
            if (!positions.add(Math.floorMod(random.getAsLong(), last + 1))) {
                positions.add(last);
            }
        }
        try (Rows rows = new RecordStore(collection.ident()).sequentialRows(view.store())) {
            boolean found = rows.first();
            long at = 0;
            for (long position : positions) {
                while (found && at < position) {
                    checkpoint.run();
                    long step = Math.min(MAX_SKIP, position - at);
                    found = rows.skip(step) == step;
                    at += step;
                }
                if (found) {
                    visitor.accept(rows);
                }
            }
        }
    }
}
