package io.ostraka.lab.input;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;

/** A repeatable uniform sample of a stream, bounded in count and in bytes. It keeps the lowest random priorities. */
@NullMarked
final class Reservoir<T> {
    private record Item<T>(T value, long position, double priority, int bytes) {}

    private final PriorityQueue<Item<T>> items = new PriorityQueue<>((a, b) -> Double.compare(b.priority, a.priority));
    private final SplittableRandom random = new SplittableRandom(1);
    private final int maxCount;
    private final long maxBytes;
    private double nextPriority = random.nextDouble();
    private double threshold = 1;
    private long seen;
    private long bytes;

    Reservoir(int maxCount, long maxBytes) {
        this.maxCount = maxCount;
        this.maxBytes = maxBytes;
    }

    /** Returns whether the next element would be kept, so that the caller can avoid parsing it. */
    boolean wantsNext() {
        return nextPriority < threshold;
    }

    void skip() {
        seen++;
        nextPriority = random.nextDouble();
    }

    void add(T value, int size) {
        if (wantsNext()) {
            items.add(new Item<>(value, seen, nextPriority, size));
            bytes += size;
            while (items.size() > maxCount || bytes > maxBytes) {
                Item<T> evicted = items.remove();
                bytes -= evicted.bytes;
                threshold = evicted.priority;
            }
        }
        skip();
    }

    long seen() {
        return seen;
    }

    /** Returns the sample in stream order. */
    List<T> values() {
        return items.stream()
                .sorted(Comparator.comparingLong(Item::position))
                .map(Item::value)
                .toList();
    }
}
