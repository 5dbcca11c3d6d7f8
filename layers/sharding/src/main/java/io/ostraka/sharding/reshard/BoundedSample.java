package io.ostraka.sharding.reshard;

import io.ostraka.core.time.Ids;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.NullMarked;

/** Keeps a uniform random subset of its values that fits into one reply, and at least one value. Not thread-safe. */
@NullMarked
final class BoundedSample<T> {
    private static final long MAX_HEAP_BYTES = 15 << 20;

    private record Ranked<V>(long rank, V value, long heapBytes) {}

    private final Ids random;
    private final PriorityQueue<Ranked<T>> kept = new PriorityQueue<>(Comparator.comparingLong(Ranked::rank));
    private long minRank = Long.MIN_VALUE;
    private long totalBytes;

    BoundedSample(Ids random) {
        this.random = random;
    }

    void add(T value, long heapBytes) {
        long rank = random.random();
        if (rank < minRank) {
            return;
        }
        kept.add(new Ranked<>(rank, value, heapBytes));
        totalBytes += heapBytes;
        while (totalBytes > MAX_HEAP_BYTES && kept.size() > 1) {
            Ranked<T> evicted = kept.remove();
            totalBytes -= evicted.heapBytes();
            minRank = evicted.rank();
        }
    }

    List<T> values() {
        return kept.stream().map(Ranked::value).toList();
    }
}
