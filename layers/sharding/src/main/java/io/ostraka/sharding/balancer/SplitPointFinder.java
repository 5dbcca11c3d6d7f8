package io.ostraka.sharding.balancer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses split points from entries that arrive in shard key order. Equal keys are never separated.
 *
 * @param <T> a reference to a document
 */
@NullMarked
public final class SplitPointFinder<T> {
    private final long entriesPerPart;
    private final Function<T, Optional<byte[]>> keyOf;
    private final List<T> points = new ArrayList<>();
    private byte @Nullable [] partStart;
    private long inPart;

    /** Creates a finder that calls {@code keyOf} only for the first entry and for possible split points. */
    public SplitPointFinder(long entriesPerPart, Function<T, Optional<byte[]>> keyOf) {
        this.entriesPerPart = entriesPerPart;
        this.keyOf = keyOf;
    }

    public void add(T entry) {
        if (partStart == null) {
            partStart = keyOf.apply(entry).orElse(null);
        } else if (inPart >= entriesPerPart) {
            byte[] key = keyOf.apply(entry).orElse(partStart);
            if (Arrays.compareUnsigned(key, partStart) > 0) {
                points.add(entry);
                partStart = key;
                inPart = 0;
            }
        }
        inPart++;
    }

    public int count() {
        return points.size();
    }

    /** Returns the entries whose keys are the lower bounds of new chunks. */
    public List<T> points() {
        return List.copyOf(points);
    }
}
