package io.ostraka.query.run;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Measures consecutive rows that a stage holds back, and counts the values that they share only once. Not thread-safe. */
@NullMarked
public final class RowSizes {
    private @Nullable PipelineRow previous;
    private Set<byte[]> previousBuffers = Set.of();

    /** Estimates what a row keeps alive and the previous one does not. {@code $unwind} charges the document that they share. */
    public long addedHeapBytes(PipelineRow row) {
        if (!row.sharesValues()) {
            previous = null;
            previousBuffers = Set.of();
            return row.heapBytes();
        }
        Set<byte[]> buffers = Collections.newSetFromMap(new IdentityHashMap<>(2));
        long bytes = row.heapBytesBeside(previous, buffers::add);
        for (byte[] buffer : buffers) {
            bytes += previousBuffers.contains(buffer) ? 0 : buffer.length;
        }
        previous = new PipelineRow(row);
        previousBuffers = buffers;
        return bytes;
    }
}
